// Explores small chains whose view changes, with one mutant of mutant.hpp at a time. `./dev sim explore` tries every
// run of these set-ups, and this test only those with few deviations from an ordinary run.
#include <cstdint>
#include <string>

#include "catch.hpp"
#include "replication/mutant.hpp"
#include "replication/register/register_mutant.hpp"
#include "worlds/explorer/explore_search.hpp"
#include "worlds/explorer/explore_views.hpp"

using namespace artillery;
using replication::lease_mode;
using replication::mutation;

namespace {

/// A set-up in which the mutant can cause a violation, and how many deviations from an ordinary run this needs.
struct trial {
  mutation mistake;
  sim::views_scope scope;
  std::uint32_t deviations_max = 4;
};

/// One of two replicas receives the hint that the other has failed.
constexpr sim::views_scope drop(lease_mode leases, std::uint8_t writes, std::uint8_t reads, bool renews = false) {
  return {.writes = writes,
          .reads = reads,
          .leases = leases,
          .renews = renews,
          .comes_back = false,
          .budget = {.doubts = 1}};
}

/// Two replicas have just received a view with a third node as learner.
constexpr sim::views_scope append(sim::views_budget budget, bool fences = true) {
  return {.spares = 1, .writes = 1, .reads = 0, .fences = fences, .begins_in = 3, .budget = budget};
}

sim::explore_report report_of(const trial& one) {
  return sim::explore(sim::views_setup{one.scope},
                      {.states_max = 300'000, .deviations_max = one.deviations_max, .shortest = false});
}

}  // namespace

TEST_CASE("exploring small chains with view changes detects each mutant", "[sim][explore][views][mutants]") {
  const auto each =
      GENERATE(trial{mutation::no_gate, drop(lease_mode::timed, 0, 0)},
               trial{mutation::commits_before_opening, drop(lease_mode::timed, 1, 2)},
               trial{mutation::exposes_before_opening, drop(lease_mode::timed, 1, 2)},
               trial{mutation::opens_without_committing, drop(lease_mode::timed, 1, 2)},
               trial{mutation::early_before_adoption, drop(lease_mode::timed, 0, 0, true), 6},
               trial{mutation::no_lease_check, drop(lease_mode::timed, 1, 1)},
               trial{mutation::adopts_unchosen, drop(lease_mode::none, 0, 0)},
               trial{mutation::commits_while_frozen, append({})}, trial{mutation::learner_not_caught_up, append({})},
               trial{mutation::thaws_unfenced, append({.give_ups = 1}, false), 5},
               trial{mutation::checkpoint_counts_early, append({})});
  INFO(replication::mutation_names[static_cast<std::size_t>(each.mistake)]);
  detail::plant(each.mistake);
  const sim::explore_report report = report_of(each);
  detail::plant(mutation::none);
  REQUIRE(report.found);
  UNSCOPED_INFO(report.found->what);
  // Without the mutant this set-up has no violation, so the mutant caused it.
  const sim::explore_report sound = report_of(each);
  CHECK(!sound.found);
}
