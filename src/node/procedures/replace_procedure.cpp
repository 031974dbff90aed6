#include "node/procedures/replace_procedure.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "base/deadline.hpp"
#include "node/diagnosis/log_copies.hpp"
#include "node/life_cycle/copy_policy.hpp"
#include "node/mutant.hpp"
#include "node/procedures/tail_request.hpp"
#include "node/voter_roll.hpp"

namespace artillery::detail {

namespace {

/// The replica here asks for the newest view when its lease is not renewed, which takes less than a lease.
constexpr duration adoption_max = std::chrono::seconds{5};
constexpr duration readmission_max = std::chrono::seconds{3};
constexpr duration replace_retry_interval = std::chrono::milliseconds{250};

}  // namespace

void replace_procedure::begin(const replace_call& call, time_point now) {
  replacements_.push_back({call, deadline_after(now, call.timeout).value_or(time_point::max())});
}

void replace_procedure::on_reply(const node_reply& reply) {
  for (replacement& each : replacements_) {
    if (each.call.call != reply.of.number) continue;
    each.reply = reply.error;
    each.epoch = reply.view.epoch;
  }
}

void replace_procedure::update(node_step& step, bool is_serving) {
  for (const membership::message& each : std::exchange(requests_, {})) serve_tail_request(each, step);
  note_heirs(step);
  for (replacement& each : replacements_) {
    // The vote may have followed the replica to another spare than the one that the operator names.
    const auto heir = heirs_.find(each.call.gone);
    const bool is_taken = heir != heirs_.end() && !lists_node(voters_, each.call.by) && each.call.gone != each.call.by;
    if (is_taken && each.reached == stage::prepare) each.call.gone = heir->second;
    advance(each, step, is_serving);
  }
  std::erase_if(replacements_, [](const replacement& each) { return each.reached == stage::done; });
}

void replace_procedure::note_heirs(const node_step& step) {
  const std::vector<replication::member>& now = step.newest_view().voters;
  if (now == voters_) return;
  const std::vector<replication::member> before = std::exchange(voters_, now);
  auto heir = now.begin();
  for (const replication::member& each : before) {
    heir = std::find_if(heir, now.end(), [&](const auto& one) { return !lists_node(before, one.id.node); });
    if (heir != now.end() && !lists_node(now, each.id.node)) heirs_[each.id.node] = (heir++)->id.node;
  }
  std::erase_if(heirs_, [&](const auto& each) { return lists_node(now, each.first) || !lists_node(now, each.second); });
}

void replace_procedure::advance(replacement& one, node_step& step, bool is_serving) {
  if (const auto reply = std::exchange(one.reply, std::nullopt)) {
    const bool was_overtaken = *reply == errc::stale_epoch || *reply == errc::already_running;
    if (*reply && !was_overtaken) return end(one, *reply, step);
    if (was_overtaken && step.now >= one.until) return end(one, errc::timed_out, step);
    one.reached = was_overtaken ? stage::prepare : stage::adopt_view;
    if (!was_overtaken) one.until = std::max(one.until, step.now + adoption_max);
  }
  if (one.reached == stage::change_voter) return;
  if (!step.settings.has_replica() || step.facts.is_private || !is_serving || step.newest_view().replicas.empty())
    return end(one, errc::not_serving, step);
  if (one.reached == stage::prepare) prepare(one, step);
  // The status of this node should show the new voters when the call ends.
  if (one.reached == stage::adopt_view && (step.newest_view().epoch >= one.epoch || step.has_reached(one.until))) {
    one.reached = stage::remove_replica;
    one.retry_at = step.now;
  }
  if (one.reached == stage::remove_replica) remove_replica(one, step);
  if (one.reached == stage::readmit) readmit(one, step);
  if (one.reached != stage::done) step.wake_at(step.now + replace_retry_interval);
}

void replace_procedure::prepare(replacement& one, node_step& step) {
  const replication::view& chain = step.newest_view();
  const voter_roll roll{chain, step.facts, step.lives};
  const node_id& gone = one.call.gone;
  const node_id& by = one.call.by;
  if (!step.lives.is_present(by) || step.lives.is_of_other_chain(by)) return end(one, errc::unknown_member, step);
  if (gone != by && (lists_node(chain.replicas, gone) || lists_node(chain.learners, gone))) one.had_replica = true;
  const bool votes = lists_node(chain.voters, by);
  const bool gets_vote = lists_node(chain.voters, gone) || (!votes && chain.voters.size() < step.size());
  const bool moves_only_copy = !votes && !gets_vote;
  // In a repeated call, `by` already has the replica. A call may also admit a removed node again.
  const bool has_copy = gone != by && (lists_node(chain.replicas, by) || lists_node(chain.learners, by));
  const bool is_pointless =
      moves_only_copy ? !one.had_replica && !has_copy && !roll.is_dismissed(by) : votes && gets_vote && gone != by;
  const bool renews_own_vote = gone == by && votes;
  if (is_pointless || (roll.is_drained(by) && !renews_own_vote)) return end(one, errc::invalid_argument, step);

  // Only nodes that have been replicas publish where they vote.
  const auto voter = roll.as_new_voter(by);
  const bool needs_copy =
      !voter || moves_only_copy || roll.is_dismissed(by) || (one.had_replica && step.lives.is_present(gone));
  if (needs_copy && !lists_node(chain.replicas, by)) {
    const bool is_admitted = lists_node(chain.learners, by);
    if (step.has_reached(one.until)) return end(one, is_admitted ? errc::timed_out : errc::unknown_member, step);
    if (!is_admitted && is_attempt_due(one, step)) request_change(replication::view_change::add(by), step);
  } else if (may_lose_copy(one, step)) {
    if (!one.survey.is_current() || !step.has_reached(one.until)) return;
    step.log(log_level::error, std::string{last_log_stays_advice});
    end(one, errc::last_copy, step);
  } else if (!gets_vote) {
    one.reached = stage::remove_replica;
  } else if (!voter) {
    if (step.has_reached(one.until)) end(one, errc::unknown_member, step);
  } else if (is_attempt_due(one, step)) {
    replace_vote(one, *voter, step);
  }
}

/// Whether the node that is replaced still runs, and may have the only complete copy of a replicated log.
bool replace_procedure::may_lose_copy(replacement& one, node_step& step) {
  const node_id& gone = one.call.gone;
  const bool has_log = step.facts.replica.machine || step.facts.replica.has_log_entries;
  if (!has_log || gone == one.call.by || !step.lives.is_present(gone)) return false;
  std::vector<node_id> asked = nodes_in_view(step.newest_view());
  asked.push_back(gone);
  const auto peers = one.survey.update(asked, step);
  if (!peers) return true;
  if (peers->answered.contains(gone))
    return peers->answered.at(gone).holds_log && may_release({gone}, step.newest_view(), *peers).holders.empty();
  // A silent node may hold the log, so another replica must show that it has all of it.
  return std::ranges::none_of(step.newest_view().replicas, [&](const replication::member& each) {
    const auto other = peers->answered.find(each.id.node);
    return other != peers->answered.end() && other->second.epoch != 0 && other->second.has_log() &&
           !other->second.is_leaving;
  });
}

void replace_procedure::replace_vote(replacement& one, const replication::member& by, node_step& step) {
  replication::voter_hand_over what{step.newest_view().voters, step.newest_view().voters};
  std::erase_if(what.to, [&](const replication::member& each) { return each.id.node == one.call.gone; });
  what.to.push_back(by);
  one.reached = stage::change_voter;
  step.act(action::change_voter{{ticket::owner::replace, one.call.call}, std::move(what)});
}

/// Any replica can remove a node, even one that does not answer. But that keeps it out, so `readmit` follows.
void replace_procedure::remove_replica(replacement& one, node_step& step) {
  const replication::view& chain = step.newest_view();
  const node_id& gone = one.call.gone;
  const bool is_listed = lists_node(chain.replicas, gone) || lists_node(chain.learners, gone);
  if (!one.had_replica || (!is_listed && !one.is_removed)) return end(one, {}, step);
  if (std::ranges::count(chain.kept_out, gone) != 0) {
    one.reached = stage::readmit;
    one.until = step.now + readmission_max;
    one.retry_at = step.now;
    return;
  }
  if (step.has_reached(one.until)) return end(one, is_listed ? errc::timed_out : std::error_code{}, step);
  if (!is_attempt_due(one, step)) return;
  one.is_removed = true;
  request_change(replication::view_change::remove(gone), step);
}

/// A tail of release 0.4 ignores the request. The node then stays out, as in that release, and the status says so.
void replace_procedure::readmit(replacement& one, node_step& step) {
  const bool is_spare = std::ranges::count(step.newest_view().kept_out, one.call.gone) == 0;
  if (is_spare || step.has_reached(one.until) || mutant(node_mutation::bars_replaced_node)) return end(one, {}, step);
  if (is_attempt_due(one, step)) request_change(replication::view_change::readmit(one.call.gone), step);
}

bool replace_procedure::is_attempt_due(replacement& one, node_step& step) {
  if (!step.has_reached(one.retry_at)) return false;
  one.retry_at = step.now + replace_retry_interval;
  return true;
}

void replace_procedure::end(replacement& one, std::error_code error, node_step& step) {
  one.reached = stage::done;
  step.out.results.push_back({one.call.call, error});
}

}  // namespace artillery::detail
