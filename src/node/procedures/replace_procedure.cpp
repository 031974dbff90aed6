#include "node/procedures/replace_procedure.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "base/deadline.hpp"
#include "node/diagnosis/log_copies.hpp"
#include "node/procedures/tail_request.hpp"
#include "node/voter_roll.hpp"

namespace artillery::detail {

namespace {

/// The replica here asks for the newest view when its lease is not renewed, which takes less than a lease.
constexpr duration adoption_max = std::chrono::seconds{5};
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

void replace_procedure::on_census(const node_reply& reply) {
  for (replacement& each : replacements_) {
    if (each.call.call == reply.of.number) each.census.on_reply(reply);
  }
}

void replace_procedure::update(node_step& step, bool is_serving) {
  for (const membership::message& each : std::exchange(requests_, {})) serve_tail_request(each, step);
  for (replacement& each : replacements_) advance(each, step, is_serving);
  std::erase_if(replacements_, [](const replacement& each) { return each.reached == stage::done; });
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
  } else if (may_lose_log(one, step)) {
    if (!one.census.has_reply() || !step.has_reached(one.until)) return;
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

/// Whether the node that is replaced still runs, and may have the only copy of the replicated log.
bool replace_procedure::may_lose_log(replacement& one, node_step& step) {
  const node_id& gone = one.call.gone;
  const auto& own = step.facts.replica.machine;
  if ((!own && !step.facts.replica.has_log_entries) || gone == one.call.by || !step.lives.is_present(gone))
    return false;
  const bool has_none = own == replication::machine_state::absent && !step.facts.replica.has_log_entries;
  if (step.lives.is_own(gone) ? has_none : !is_incomplete(own)) return false;
  std::vector<node_id> asked = step.lives.others();
  std::erase_if(asked, [&](const node_id& who) {
    return who != gone && who != one.call.by && !lists_node(step.newest_view().replicas, who);
  });
  one.census.poll(asked, {ticket::owner::census, one.call.call}, step);
  const auto keeps_log = [&](const node_id& who) { return who != gone && one.census.keeps_log(who); };
  return !one.census.lacks_log(gone) && std::ranges::none_of(asked, keeps_log);
}

void replace_procedure::replace_vote(replacement& one, const replication::member& by, node_step& step) {
  replication::voter_hand_over what{step.newest_view().voters, step.newest_view().voters};
  std::erase_if(what.to, [&](const replication::member& each) { return each.id.node == one.call.gone; });
  what.to.push_back(by);
  one.reached = stage::change_voter;
  step.act(action::change_voter{{ticket::owner::replace, one.call.call}, std::move(what)});
}

/// The chain does not admit the removed node again, unless an operator adds it.
void replace_procedure::remove_replica(replacement& one, node_step& step) {
  if (!one.had_replica || std::ranges::count(step.newest_view().kept_out, one.call.gone) != 0)
    return end(one, {}, step);
  if (step.has_reached(one.until)) return end(one, errc::timed_out, step);
  if (is_attempt_due(one, step)) request_change(replication::view_change::remove(one.call.gone), step);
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
