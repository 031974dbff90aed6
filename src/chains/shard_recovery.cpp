#include "chains/shard_recovery.hpp"

#include <set>
#include <string>
#include <utility>

#include "artillery/error.hpp"
#include "base/assert.hpp"

namespace artillery::chains {

shard_recovery::next_step shard_recovery::after(const call_result& last, const facts& here) {
  if (reached_ == stage::rebuilds) {
    // A rebuild refuses an intact table. Then only single chains can be lost.
    if (last.error != errc::chain_in_use) return result(last.error, describe_rebuild(last.error, last.rebuilt));
    reached_ = stage::surveys;
    return operator_calls::request{operator_calls::kind::survey, here.now + survey_timeout};
  }
  if (reached_ == stage::surveys) {
    if (last.error) return result(last.error, {recovery_kind::none, last.error.message()});
    std::set<std::size_t> hosted;
    for (const auto& [chain, own] : here.replicas) {
      if (own.failure.empty()) hosted.insert(chain);
    }
    plan_ = plan_restarts(last.surveyed, last.answers, hosted);
    if (plan_.error || !how_.is_confirmed) return result(plan_.error, plan_.report);
    reached_ = stage::restarts;
    return restart_next();
  }
  ARTILLERY_INVARIANT(!plan_.chains.empty());
  if (last.error) {
    plan_.report.explanation = "shard " + std::to_string(plan_.chains.back()) + " was not restarted (" +
                               last.error.message() + "): see the status, and retry if it still has no replica";
    return result(last.error, plan_.report);
  }
  plan_.chains.pop_back();
  return restart_next();
}

shard_recovery::next_step shard_recovery::restart_next() {
  if (!plan_.chains.empty())
    return action::change_view{plan_.chains.back(), replication::view_change::restart(), restart_timeout};
  if (!plan_.is_partial) return result({}, plan_.report);
  plan_.report.explanation = "only some of the lost shards were recovered. " + plan_.report.explanation;
  return result(errc::chain_stopped, plan_.report);
}

call_result shard_recovery::result(std::error_code error, recovery_report report) const {
  return {.call = call_, .error = error, .recovery = std::move(report)};
}

}  // namespace artillery::chains
