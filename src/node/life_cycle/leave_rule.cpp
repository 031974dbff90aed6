#include "node/life_cycle/leave_rule.hpp"

namespace artillery::detail {

namespace {

bool has_hope(const leave_case& given) noexcept {
  const release_verdict& verdict = given.verdict;
  switch (given.outlook) {
    case chain_outlook::can_change: return true;
    // A voter that has handed its vote over may leave before this node sees the new voters.
    case chain_outlook::is_in_doubt: return verdict.is_last_copy || verdict.is_vote_needed;
    case chain_outlook::may_return: return verdict.is_last_copy;
    // A copy on a disk outlasts the process.
    case chain_outlook::is_stuck: break;
  }
  return verdict.is_last_copy && given.is_in_memory;
}

}  // namespace

/// The first row that applies decides.
leave_step next_leave_step(const leave_case& given) noexcept {
  const release_verdict& verdict = given.verdict;
  // The caller has taken the responsibility.
  if (given.manner != leave_manner::careful) return leave_step::go;
  // Scripts stop whole clusters, so a node that nobody can relieve does not wait.
  if (!verdict.is_worth_waiting()) return leave_step::go;
  // A chain that cannot change admits no successor.
  if (!has_hope(given)) return leave_step::go;
  // A timeout may fail the call, but never permits a final loss.
  if (given.is_overdue)
    return verdict.is_last_copy || verdict.is_vote_needed ? leave_step::stay : leave_step::go_although_needed;
  return verdict.lacks == shortfall::vote ? leave_step::wait_for_vote : leave_step::wait_for_copy;
}

}  // namespace artillery::detail
