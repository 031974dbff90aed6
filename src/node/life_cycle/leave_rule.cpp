#include "node/life_cycle/leave_rule.hpp"

namespace artillery::detail {

/// The first row that applies decides.
leave_step next_leave_step(const leave_case& given) noexcept {
  const release_verdict& verdict = given.verdict;
  // The caller has taken the responsibility.
  if (given.manner != leave_manner::careful) return leave_step::go;
  // Scripts stop whole clusters, so a node that nobody can relieve does not wait.
  if (!verdict.is_worth_waiting()) return leave_step::go;
  // A chain that cannot change admits no successor. But a last copy in memory has no other hope, and one on a disk can
  // afford a short wait.
  const bool has_hope = verdict.is_last_copy && (given.is_in_memory || given.outlook == chain_outlook::may_return);
  if (given.outlook != chain_outlook::can_change && !has_hope) return leave_step::go;
  // A timeout may fail the call, but never permits a final loss.
  if (given.is_overdue)
    return verdict.is_last_copy || verdict.is_vote_needed ? leave_step::stay : leave_step::go_although_needed;
  return verdict.lacks == shortfall::vote ? leave_step::wait_for_vote : leave_step::wait_for_copy;
}

}  // namespace artillery::detail
