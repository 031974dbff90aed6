// Explores a small cluster with mutants of the membership core. Each must be found by the check that is meant for it.
#include <cstdint>
#include <string>

#include "catch.hpp"
#include "membership/mutant.hpp"
#include "worlds/explorer/explore_membership.hpp"
#include "worlds/explorer/explore_search.hpp"

using namespace artillery;
using namespace std::chrono_literals;
using membership::mutation;

namespace {

struct trial {
  mutation mistake;
  sim::cluster_scope scope;
  const char* found_by;  // part of the check's message
};

/// Without indirect probes one lost datagram is enough to make a running member suspected.
constexpr sim::cluster_scope unhelped_scope{.losses = 1, .helped = false, .window = 2s, .length = 10s};
/// A message that a member sent before its crash arrives again, when the others consider the member failed.
constexpr sim::cluster_scope echo_scope{.crashes = 1, .echoes = 1, .changes = 1, .window = 200ms, .length = 15s};
constexpr sim::cluster_scope crash_scope{.crashes = 1, .window = 2s, .length = 20s};

sim::explore_report report_of(mutation mistake, const sim::cluster_scope& scope) {
  detail::plant(mistake);
  sim::explore_report report = sim::explore(sim::cluster_setup{scope}, {.states_max = 300'000, .shortest = false});
  detail::plant(mutation::none);
  return report;
}

}  // namespace

TEST_CASE("exploring a small cluster detects each membership mutant by the intended check", "[sim][explore][mutants]") {
  const auto each =
      GENERATE(trial{mutation::no_suspicion, unhelped_scope, "failed with no cause"},
               trial{mutation::no_refutation, unhelped_scope, "failed with no cause"},
               trial{mutation::weak_refutation, unhelped_scope, "failed with no cause"},
               trial{mutation::no_tombstones, echo_scope, "come back at incarnation"},
               trial{mutation::equal_incarnation_wins, echo_scope, "never reports the crashed one failed"},
               trial{mutation::probes_one_only, crash_scope, "never reports the crashed one failed"},
               trial{mutation::renews_suspicions, crash_scope, "never reports the crashed one failed"},
               trial{mutation::endless_suspicion, crash_scope, "does not move on"});
  const sim::explore_report report = report_of(each.mistake, each.scope);
  INFO(membership::mutation_names[static_cast<std::size_t>(each.mistake)]);
  REQUIRE(report.found);
  INFO(report.found->what);
  CHECK(report.found->what.find(each.found_by) != std::string::npos);
}

TEST_CASE("exploring the same small clusters without a mutant finds no violation", "[sim][explore][mutants]") {
  for (const sim::cluster_scope& scope : {unhelped_scope, echo_scope, crash_scope}) {
    const sim::explore_report report = report_of(mutation::none, scope);
    CHECK(!report.found);
    CHECK(report.complete);
  }
}
