// Each invariant of the life cycle holds in its episodes, and its check finds a mistake.
#include <cstdint>
#include <string>

#include "catch.hpp"
#include "chains/mutant.hpp"
#include "node/mutant.hpp"
#include "sim/planting.hpp"
#include "worlds/chains/chains_world.hpp"
#include "worlds/nodes/node_world.hpp"

namespace artillery::sim::life_cycle_mutants {
namespace {

using detail::node_mutation;

struct episodes {
  run_result (*run)(std::uint64_t, const run_options&);
  std::uint64_t kinds;
};

constexpr episodes one_chain{run_nodes_seed, life_episodes};
constexpr episodes many_chains{run_chains_seed, life_episodes_of_many_chains};

/// Runs seeds of the episode until one fails with the mistake. That seed must pass without it.
template <class Mutation>
void check_found(const episodes& world, life_episode episode, Mutation mistake, const std::string& symptom) {
  constexpr int seeds_max = 20;
  std::uint64_t seed = (2'000'000 / world.kinds + 1) * world.kinds + static_cast<std::uint64_t>(episode);
  run_result mutated;
  for (int i = 0; i < seeds_max; ++i, seed += world.kinds) {
    const planting planted{mistake};
    mutated = world.run(seed, {});
    if (!mutated.violations.empty()) break;
  }
  INFO("seed " << seed);
  REQUIRE_FALSE(mutated.violations.empty());
  INFO(mutated.violations.front());
  CHECK_THAT(mutated.violations.front(), Catch::Contains(symptom));
  CHECK(world.run(seed, {}).violations.empty());
}

TEST_CASE("N1: no node serves a superseded chain", "[life][mutants]") {
  check_found(one_chain, life_episode::recovery, node_mutation::serves_when_superseded, "two chains");
  check_found(one_chain, life_episode::recovery, node_mutation::forces_before_lineage, "two chains");
  check_found(one_chain, life_episode::reimaging, node_mutation::lone_node_ignores_chain, "N1");
}

TEST_CASE("N2: all nodes compute the same size", "[life][mutants]") {
  check_found(one_chain, life_episode::replacement, node_mutation::sizes_by_own_expect, "N2");
}

TEST_CASE("N3: votes follow replicas", "[life][mutants]") {
  check_found(one_chain, life_episode::lost_third, node_mutation::votes_stay_behind, "N3");
}

TEST_CASE("N4: a leave keeps the data, the majority and the accepted writes", "[life][mutants]") {
  check_found(one_chain, life_episode::scale_in, node_mutation::leaves_with_last_copy, "N4");
  check_found(one_chain, life_episode::scale_in, node_mutation::leaves_with_majority, "majority");
  check_found(one_chain, life_episode::leaving_leader, node_mutation::leaves_as_leader, "N4");
  check_found(many_chains, life_episode::scale_in, chains::chains_mutation::leaves_last_copy, "N4");
}

TEST_CASE("N4: with a slow external table, no tail waits for the lease of a node that has left", "[life]") {
  const std::uint64_t seed = GENERATE(2'000'016U, 2'000'088U, 2'000'160U);
  REQUIRE(chains_swarm_of(seed, {}).life == life_episode::replacement);
  REQUIRE_FALSE(chains_swarm_of(seed, {}).nodes.front().chains.has_root);
  CHECK(run_chains_seed(seed, {}).violations == std::vector<std::string>{});
}

TEST_CASE("N5: a chain with too few copies admits any usable node", "[life][mutants]") {
  check_found(one_chain, life_episode::spare_returns, node_mutation::bars_replaced_node, "N5");
  check_found(many_chains, life_episode::lost_third, chains::chains_mutation::freezes_repairs, "N5");
}

TEST_CASE("N6: a lossy host does not become the only replica", "[life][mutants]") {
  check_found(one_chain, life_episode::lossy_host, node_mutation::evicts_without_witness, "N6");
  check_found(many_chains, life_episode::lossy_host, node_mutation::evicts_without_witness, "N6");
}

TEST_CASE("N7: a settled chain has complete copies", "[life][mutants]") {
  check_found(one_chain, life_episode::growth_of_log, node_mutation::settles_without_log, "N7");
}

}  // namespace
}  // namespace artillery::sim::life_cycle_mutants
