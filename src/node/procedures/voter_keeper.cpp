#include "node/procedures/voter_keeper.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/assert.hpp"
#include "node/knobs.hpp"
#include "node/mutant.hpp"

namespace artillery::detail {

namespace {

/// Backoff after a failed hand-over. The next attempt prefers another successor.
constexpr duration hand_over_pause_min = std::chrono::milliseconds{250};
/// No event reports that a vote can be written again.
constexpr duration own_vote_check_interval = std::chrono::seconds{1};

/// A replica of release 0.1 would not find the next voters.
bool has_fixed_voters(const node_step& step) {
  return std::ranges::any_of(step.facts.replica.without_storage,
                             [&](const auto& each) { return lists_node(step.newest_view().replicas, each.node); });
}

/// No other node can see that, so such a voter hands its vote over itself. Proposing a view needs no disk.
bool is_own_vote_unwritable(const node_step& step) {
  return step.facts.votes.voted_genesis != 0 && !step.facts.votes.votes;
}

void report_drained_nodes(node_step& step) {
  const replication::view& chain = step.newest_view();
  for (const node_id& each : step.facts.drained) {
    const bool votes = lists_node(chain.voters, each);
    if (!votes && !lists_node(chain.replicas, each)) continue;
    step.pending.push_back(step.lives.name_of(each) + " is drained, but still " +
                           (votes ? "votes in" : "has a replica of") +
                           " the root (if this lasts, start another node with a directory, or resize the root)");
  }
  for (const node_id& each : chain.kept_out) {
    if (!lists_node(chain.voters, each) || std::ranges::count(step.facts.drained, each) != 0) continue;
    step.pending.push_back(
        step.lives.name_of(each) +
        " is drained, but still votes (if this lasts, start another node with a directory, or resize)");
  }
}

/// A new replica publishes where it votes a moment after it has joined.
void report_unknown_successors(const voter_plan& plan, const voter_roll& roll, node_step& step) {
  const replication::view& chain = step.newest_view();
  for (const replication::member& each : chain.replicas) {
    const node_id& who = each.id.node;
    if (!plan.outgoing().empty() && !lists_node(chain.voters, who) && !roll.as_new_voter(who))
      step.pending.push_back("waiting until " + step.lives.name_of(who) + " can vote");
  }
}

}  // namespace

void voter_keeper::update(node_step& step) {
  if (const auto reply = std::exchange(reply_, std::nullopt)) end_hand_over(*reply, step);
  // A nomination lasts until this node can see the outcome of its hand-over.
  if (!tend_votes(step) && !proposed_) stand_ins_ = {};
  step.nominee = nominee();
}

bool voter_keeper::tend_votes(node_step& step) {
  const replication::view& chain = step.newest_view();
  if (!step.settings.has_replica() || step.facts.is_private || chain.voters.empty()) return false;
  report_drained_nodes(step);
  // Without a majority, this node may be the one that is cut off.
  if (!has_majority(chain, step.lives) || has_fixed_voters(step)) {
    missing_since_.clear();
    return false;
  }

  const voter_roll roll{chain, step.facts, step.lives};
  const voter_plan plan{step, find_lost_voters(roll, step), failed_};
  const auto next = plan.next();
  mover_.update(plan.outgoing(), next.has_value(), step);
  const bool is_head = step.is_chain_replica() && chain.replicas.front().id == step.facts.replica.self;
  if (!next) {
    report_unknown_successors(plan, roll, step);
    if (!is_head || !plan.needs_stand_in()) return false;
    const bool is_free = !proposed_ && step.has_reached(retry_at_);
    if (const auto found = is_free ? stand_ins_.update(plan, roll, step) : std::nullopt) hand_over(*found, roll, step);
    return true;
  }
  // A head of release 0.4 leaves such a vote where it is. Whoever waits for the chain to settle asks the head, too.
  if (is_head || !next->follows_replica)
    step.pending.push_back(next->summary + (last_error_ ? " (last attempt: " + last_error_.message() + ')' : ""));
  const bool resigns = is_own_vote_unwritable(step) && lists_node(chain.voters, step.settings.id) &&
                       !lists_node(next->next, step.settings.id);
  if ((is_head || resigns) && !proposed_ && step.has_reached(retry_at_)) hand_over(*next, roll, step);
  return false;
}

std::vector<node_id> voter_keeper::find_lost_voters(const voter_roll& roll, node_step& step) {
  const bool is_on = step.settings.replace_voters || mutant(node_mutation::ignores_replace_voters);
  if (!is_on || mutant(node_mutation::never_replaces_voter)) return {};
  const chain_lives& lives = step.lives;
  auto before = std::exchange(missing_since_, {});
  std::vector<node_id> lost;
  for (const replication::member& each : step.newest_view().voters) {
    const node_id& who = each.id.node;
    // The chain would have dropped a replica that has failed, whatever membership reports.
    const bool runs = roll.works(each) || (lists_node(step.newest_view().replicas, who) && !lives.has_lost_vote(each));
    const bool is_unwritable = lives.is_own(who) && is_own_vote_unwritable(step);
    if (mutant(node_mutation::replaces_voter_early) && !lives.is_alive(who)) lost.push_back(who);
    if (runs && !is_unwritable) continue;
    if (is_unwritable) step.wake_at(step.now + own_vote_check_interval);
    const time_point since = missing_since_[each.id] = before.try_emplace(each.id, step.now).first->second;
    const bool has_stopped = lives.has_lost_vote(each) || lives.has_left(who);
    const bool cannot_return = has_stopped && !lives.keeps_vote(who);
    if (cannot_return || step.has_reached(since + step.settings.replace_after)) lost.push_back(who);
  }
  return lost;
}

void voter_keeper::hand_over(const planned_voters& plan, const voter_roll& roll, node_step& step) {
  ARTILLERY_INVARIANT(!proposed_ && !plan.next.empty());
  const replication::view& chain = step.newest_view();
  replication::voter_hand_over what{chain.voters, plan.next};
  what.epoch = chain.epoch;
  // New voters always have to answer. So only a shorter list could tolerate fewer failures than planned.
  if (!step.staying().empty()) what.answers_min = roll.count_working(plan.next);
  proposed_ = plan.next;
  step.log(log_level::info, plan.summary);
  step.act(action::change_voter{{ticket::owner::voters}, std::move(what)});
}

/// After a success, the pause lets the replica here learn of the view.
void voter_keeper::end_hand_over(std::error_code error, node_step& step) {
  const bool has_failed = error && error != errc::stale_epoch && error != errc::already_running;
  last_error_ = has_failed ? error : std::error_code{};
  const duration pause_max = knobs::hand_over_pause_max.value();
  pause_ = has_failed ? std::clamp(2 * pause_, hand_over_pause_min, pause_max) : hand_over_pause_min;
  knobs::hand_over_pause_max.reached_if(pause_ == pause_max);
  retry_at_ = step.now + pause_;
  const std::vector<replication::member> proposed = std::exchange(proposed_, std::nullopt).value();
  if (!error) failed_.clear();
  if (!has_failed) return;
  stand_ins_.drop_nominee();
  for (const replication::member& each : proposed) {
    if (each.id.incarnation != 0) continue;
    std::erase(failed_, each.id.node);
    failed_.push_back(each.id.node);
  }
}

}  // namespace artillery::detail
