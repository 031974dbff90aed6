#include "catch.hpp"
#include "made_up_room.hpp"

using Catch::Contains;
using made_up::command;

namespace {

/// The stale read is a known fault, and the lost write is not. Only even seeds reach the queue's limit.
simulator::room with_known_fault(std::uint64_t listed_seed) {
  simulator::room known = made_up::room();
  known.run = [](std::uint64_t seed, const artillery::sim::run_options& options) {
    artillery::sim::run_result result = made_up::run(seed, options);
    if (!result.violations.empty()) {
      result.expected.push_back({"stale_read", result.violations.back()});
      result.violations.pop_back();
    }
    result.limits = {{"queue_max", seed % 2 == 0}, {"streams_max", false}};
    return result;
  };
  known.expected = {{"stale_read", "A lease never ends.", listed_seed}};
  return known;
}

}  // namespace

TEST_CASE("an expected failure is counted, but only other causes fail a run", "[simulator]") {
  const auto known = command({"made-up", "--seed", "3-6,15"}, {with_known_fault(5)});
  CHECK(known.code == 0);
  CHECK_THAT(known.out, Contains("expected failure stale_read: 2 of 5 seeds, first 5\n"));
  const auto both = command({"made-up", "--seed", "7"}, {with_known_fault(5)});
  CHECK(both.code == 1);
  CHECK_THAT(both.out, Contains("expected failure stale_read: 13 us: a read is stale") && Contains("a write is lost"));
}

TEST_CASE("a run lists the limits that none of its seeds has reached", "[simulator]") {
  CHECK_THAT(command({"made-up", "--seed", "1,3"}, {with_known_fault(5)}).out,
             Contains("limits that no seed has reached: queue_max streams_max\n"));
  CHECK_THAT(command({"made-up", "--seed", "1-3"}, {with_known_fault(5)}).out,
             Contains("limits that no seed has reached: streams_max\n"));
}

TEST_CASE("the seed of an expected failure must show it, and no other", "[simulator]") {
  const auto shown = command({"expected"}, {with_known_fault(5)});
  CHECK(shown.code == 0);
  CHECK(shown.out ==
        "stale_read: A lease never ends.\n  ./dev sim made-up --seed 5\nsim expected: listed=1 failed=0\n");
  const auto gone = command({"expected"}, {with_known_fault(4)});
  CHECK(gone.code == 1);
  CHECK_THAT(gone.out, Contains("no longer shows it. If the fault is fixed, delete its entry"));
  const auto other = command({"expected"}, {with_known_fault(7)});
  CHECK(other.code == 1);
  CHECK_THAT(other.out, Contains("FAILED: 12 us: a write is lost"));
}

TEST_CASE("an expected failure is shrunk by the command that its seed prints", "[simulator]") {
  const auto refused = command({"shrink", "made-up", "--seed", "5"}, {with_known_fault(5)});
  CHECK(refused.code == 1);
  CHECK_THAT(refused.err, Contains("add --expected stale_read"));
  const std::string printed =
      made_up::line_behind(command({"made-up", "--seed", "5"}, {with_known_fault(5)}).out, "shrink: ");
  const auto shrunk = command(made_up::words_behind_dev_sim(printed), {with_known_fault(5)});
  CHECK(shrunk.code == 0);
  CHECK_THAT(shrunk.out, Contains("a read is stale") && Contains("--faults none"));
}
