// Mutants of a node that need a state which hardly any seed reaches.
#include "catch.hpp"
#include "node/mutant.hpp"
#include "node/resizing_head.hpp"
#include "sim/planting.hpp"

namespace artillery::detail {

TEST_CASE("mutant: a deposed head shrinks the chain", "[resize][mutants]") {
  const auto shrinks = [] {
    resizing_head head{3, {1, 1}};
    head.adapt = [](auto, peer_report& answer) { ++answer.epoch; };
    head.round();
    return !head.staying.empty();
  };
  CHECK_FALSE(shrinks());
  const planting mistake{node_mutation::shrinks_unconfirmed};
  CHECK(shrinks());
}

TEST_CASE("mutant: a shrink drops the only complete log", "[resize][mutants]") {
  const auto shrinks = [] {
    resizing_head head{3, {1, 1, false, resizing_head::ids({1})}};
    head.facts.replica.machine = replication::machine_state::catching_up;
    head.adapt = [](auto node, peer_report& answer) {
      answer.log = node == 3 ? log_copy::complete : log_copy::incomplete;
    };
    head.round();
    return !head.staying.empty();
  };
  CHECK_FALSE(shrinks());
  const planting mistake{node_mutation::shrink_drops_last_copy};
  CHECK(shrinks());
}

}  // namespace artillery::detail
