// Explores a small chain with one mutant of mutant.hpp at a time. A run of a few dozen choices finds each of them.
#include <cstdint>
#include <string>

#include "catch.hpp"
#include "replication/mutant.hpp"
#include "replication/register/register_mutant.hpp"
#include "worlds/explorer/explore_chain.hpp"
#include "worlds/explorer/explore_search.hpp"

using namespace artillery;
using replication::condition;
using replication::mutation;

namespace {

replication::write put(const char* value, condition when = {}) {
  return replication::write::put(sim::explore_object, value, when);
}

/// The smallest set-up in which the mutant can cause a violation.
sim::chain_scope scope_for(mutation mistake) {
  sim::chain_scope scope{.replicas = 2, .writes = {put("a")}, .reads = 2, .budget = {}};
  switch (mistake) {
    case mutation::no_seq_check:
    case mutation::no_resend:
      scope.reads = 0;
      scope.budget.cuts = 1;
      break;
    case mutation::no_fence:
      scope.reads = 0;
      scope.budget.replica_crashes = 1;
      scope.budget.restarts = 1;
      scope.budget.retries = 4;
      break;
    case mutation::dedup_off:
    case mutation::dedup_committed_only:
      scope.reads = 0;
      scope.budget.cuts = 1;
      break;
    case mutation::cas_on_stale_state:
      scope.reads = 0;
      scope.writes = {put("a"), put("b", condition::absent())};
      break;
    case mutation::failed_condition_answered_early:
      scope.reads = 0;
      scope.writes = {put("a"), put("b", condition::absent())};
      break;
    case mutation::commit_before_tail: scope.reads = 0; break;
    case mutation::commit_in_the_middle:
      scope.replicas = 3;
      scope.reads = 0;
      break;
    case mutation::notice_beyond_commit: return {.replicas = 3, .writes = {put("a"), put("b"), put("c")}};
    case mutation::drops_version_early: scope.writes = {put("a"), put("b")}; break;
    case mutation::joins_sent_query: scope.reads = 3; break;
    default: break;
  }
  return scope;
}

sim::explore_report report_of(mutation mistake) {
  detail::plant(mistake);
  const sim::explore_report report = sim::explore(sim::chain_setup{scope_for(mistake)}, {.states_max = 5'000'000});
  detail::plant(mutation::none);
  return report;
}

}  // namespace

TEST_CASE("exploring a small chain detects each mutant with a short trace", "[sim][explore][mutants]") {
  const auto mistake =
      GENERATE(mutation::no_seq_check, mutation::no_resend, mutation::no_fence, mutation::commit_before_tail,
               mutation::commit_in_the_middle, mutation::joins_sent_query, mutation::skips_dirty_check,
               mutation::answers_clean_when_dirty, mutation::answers_newest_after_query, mutation::dedup_off,
               mutation::dedup_committed_only, mutation::failed_condition_answered_early, mutation::cas_on_stale_state,
               mutation::drops_version_early, mutation::notice_beyond_commit);
  const sim::explore_report report = report_of(mistake);
  INFO(replication::mutation_names[static_cast<std::size_t>(mistake)]);
  REQUIRE(report.found);
  std::string trace = report.found->what;
  for (const std::string& line : report.found->trace) trace += "\n  " + line;
  UNSCOPED_INFO(trace);
  CHECK(report.found->trace.size() <= 24);
  // Without the mutant this set-up has no violation, so the mutant caused it.
  detail::plant(mutation::none);
  CHECK(!sim::explore(sim::chain_setup{scope_for(mistake)}, {.states_max = 100'000}).found);
}
