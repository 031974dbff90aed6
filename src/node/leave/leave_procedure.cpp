#include "node/leave/leave_procedure.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/assert.hpp"
#include "base/deadline.hpp"
#include "node/knobs.hpp"
#include "node/leave/leave_texts.hpp"
#include "node/mutant.hpp"
#include "node/procedures/tail_request.hpp"

namespace artillery::detail {

namespace {

/// Time for a replica that was dropped to notify the others that it no longer answers reads.
constexpr duration notice_wait = std::chrono::milliseconds{100};
/// A wait is logged when it has lasted this long, and then at the interval.
constexpr duration remark_delay = std::chrono::milliseconds{500};
constexpr duration remark_interval = std::chrono::seconds{10};

/// Up to release 0.5, a vote moves only from a node without a replica, and only to a replica.
bool do_votes_need_replicas(const leave_findings& found, const node_step& step) {
  const auto is_older = [&](const node_id& who) {
    const auto answer = found.peers.answered.find(who);
    return answer != found.peers.answered.end() && !answer->second.voter_port;
  };
  return is_older(step.newest_view().replicas.front().id.node) ||
         std::ranges::all_of(found.verdict.successors, is_older);
}

/// Whether this node can give up its replica for that, without taking a copy from a chain that could get another one.
bool can_free_vote(const release_verdict& verdict, const node_step& step) {
  const replication::view& chain = step.newest_view();
  const auto is_replica = [&](const node_id& who) { return lists_node(chain.replicas, who); };
  const bool is_ready = chain.replicas.size() > step.size() || std::ranges::any_of(verdict.successors, is_replica);
  return !step.is_chain_replica() || (is_ready && !verdict.holders.empty());
}

leave_notice notice_of(const leave_findings& found, const node_step& step) {
  leave_notice notice{.is_vote_needed = found.verdict.is_vote_needed,
                      .can_root_change = step.settings.has_own_chain && may_change(found.outlook)};
  for (const auto& [who, report] : found.peers.answered) {
    if (!report.is_leaving) notice.staying.push_back(who);
  }
  for (const node_id& who : found.peers.silent) {
    const auto said = found.peers.earlier.find(who);
    if (said == found.peers.earlier.end() || !said->second.is_leaving) notice.awaited.push_back(who);
  }
  return notice;
}

std::string joined_remarks(const std::string& one, const std::string& other) {
  return one + (one.empty() || other.empty() ? "" : "; ") + other;
}

}  // namespace

void leave_procedure::begin(call_id call, std::string reason, const leave_options& how, time_point now) {
  request& own = request_ ? *request_ : request_.emplace(now, offers_);
  own.calls.push_back(call);
  if (own.reason.empty()) own.reason = std::move(reason);
  own.until = std::max(own.until, deadline_after(now, how.timeout()).value_or(time_point::max()));
  if (how.restart() && !mutant(node_mutation::waits_before_restart)) own.manner = leave_manner::restart;
  if (how.force() && !how.restart()) own.manner = leave_manner::force;
}

void leave_procedure::on_departure(departure_report report) {
  if (request_) request_->shards = std::move(report);
}

void leave_procedure::on_replica_removed(time_point now) {
  if (request_ && is_going() && now < request_->replica_until) request_->replica_until = now + notice_wait;
}

void leave_procedure::on_reply() noexcept {
  if (request_) request_->has_left_cluster = true;
}

void leave_procedure::update(node_step& step) {
  if (request_ && !is_going()) decide(*request_, step);
  if (!request_ || !is_going()) return;
  const bool is_done = step.has_reached(request_->replica_until) && request_->has_left_cluster;
  if (!is_done && !knobs::going_max.reached_if(step.has_reached(request_->ends_at))) return;
  complete(*request_, {}, step);
  step.out.stop = std::error_code{};
}

void leave_procedure::decide(request& own, node_step& step) {
  const auto found = own.manner == leave_manner::careful ? own.evidence.update(step) : leave_findings{};
  const auto shards = found ? ask_shards(own, *found, step) : std::nullopt;
  if (!found || !shards) return;
  if (own.manner == leave_manner::careful) own.verdict = found->verdict;
  const leave_step here = next_leave_step(
      {own.manner, found->verdict, found->outlook, !step.settings.stores_objects, step.has_reached(own.until)});
  const leave_step next = std::max(here, shards->next);
  const std::string remark = joined_remarks(shards->next == leave_step::go ? "" : shards->remark,
                                            here == leave_step::go ? "" : explain_wait(*found, step));
  switch (next) {
    case leave_step::stay: return stay(remark, step);
    case leave_step::wait_for_copy:
    case leave_step::wait_for_vote: report_wait(own, remark, step); return wait(own, here, *found, step);
    case leave_step::go_although_needed:
    case leave_step::go: break;
  }
  own.reached = stage::withdraws;
  own.remark.clear();
  // The shards need the root to withdraw, so they come first.
  if (!shards->has_withdrawn || !withdraw(own, *found, step)) return;
  if (next == leave_step::go_although_needed) {
    step.log(log_level::error,
             "this node leaves at its timeout, although the chain needs it. Keep its directory, and "
             "start it again. It was " +
                 remark);
  }
  go(own, shards->next == leave_step::go ? shards->remark : "", step);
}

/// Returns no value until the shards have judged these findings.
std::optional<departure_report> leave_procedure::ask_shards(request& own, const leave_findings& found,
                                                            node_step& step) {
  if (step.settings.chains == 0) return departure_report{.judged = {}, .has_withdrawn = true};
  leave_notice notice = notice_of(found, step);
  notice.manner = own.manner;
  notice.is_overdue = step.has_reached(own.until);
  if (std::exchange(own.notice, notice) != notice) step.act(action::leave_shards{notice});
  return own.shards && own.shards->judged == notice ? own.shards : std::nullopt;
}

/// `next`: the step for the node's own chain. The head moves the vote meanwhile, so that it waits for no copy.
void leave_procedure::wait(request& own, leave_step next, const leave_findings& found, node_step& step) {
  own.reached = stage::waits;
  own.evidence.invalidate();
  const bool needs_replica = next == leave_step::wait_for_vote && do_votes_need_replicas(found, step);
  if (needs_replica && can_free_vote(found.verdict, step)) {
    if (own.place.resign(step)) static_cast<void>(own.place.retire(step));
    return;
  }
  own.place.keep_waiting(step);
  if (next == leave_step::wait_for_copy || needs_replica)
    admit_successor(found.verdict.successors, found.peers, own.admits_at, step);
}

/// Returns whether the node may go now.
bool leave_procedure::withdraw(request& own, const leave_findings& found, node_step& step) {
  if (own.manner == leave_manner::force) return true;
  if (!own.place.resign(step)) return false;
  if (own.manner == leave_manner::restart) return true;
  if (found.is_named && !step.has_reached(own.until)) {
    own.remark = "waiting until a change of the voters has ended";
    return false;
  }
  const bool needs_drop = step.is_chain_replica() && !found.verdict.holders.empty();
  if (needs_drop && !own.place.retire(step)) {
    own.remark = "waiting until the chain continues without this node";
    return false;
  }
  // The node that this one relies on may have begun to leave since its answer.
  return own.evidence.confirm(step);
}

/// The others drop the replica when they learn that the node leaves. A retired replica then notifies the tail, which
/// need not wait for its lease to end.
void leave_procedure::go(request& own, const std::string& lack_of_shards, node_step& step) {
  const release_verdict& verdict = own.verdict;
  ARTILLERY_INVARIANT(own.reached == stage::withdraws);
  warn_of_last_copy(verdict, step);
  own.reached = stage::goes;
  own.remark.clear();
  own.ends_at = step.now + knobs::going_max.value();
  own.replica_until = step.now;
  const bool is_listed = step.is_chain_replica() && step.facts.replica.view.replicas.size() > 1;
  if (is_listed || own.place.has_retired()) {
    const bool expects_drop = is_listed && !(verdict.is_last_copy && verdict.lacks == shortfall::copy);
    step.act(action::retire{});
    own.replica_until += expects_drop ? withdrawal::removal_wait_max : notice_wait;
  }
  // With this vote, others could still choose a view without a copy that the verdict has counted. But a view that
  // lists this replica must be able to drop it, and a vote that the majority needs serves until the end.
  const bool has_verdict = own.manner == leave_manner::careful && step.facts.votes.votes && !step.facts.is_private;
  if (has_verdict && !step.is_chain_replica() && !verdict.is_vote_needed) step.act(action::stop_voting{});
  step.out.going =
      joined_remarks(lack_of_shards, describe_lack(verdict, own.place.has_retired() && !step.is_chain_replica(), step));
  step.act(action::leave_cluster{{ticket::owner::leave}, own.reason});
}

void leave_procedure::report_wait(request& own, std::string text, node_step& step) {
  own.remark = std::move(text);
  if (step.now < own.since + remark_delay || step.now < own.logged_at + remark_interval) return;
  own.logged_at = step.now;
  step.log(log_level::warning, "leaving: " + own.remark + how_to_end_wait(step.settings));
}

void leave_procedure::stay(const std::string& remark, node_step& step) {
  request own = std::exchange(request_, std::nullopt).value();
  ARTILLERY_INVARIANT(own.reached != stage::goes);
  if (!mutant(node_mutation::retry_forgets_offers)) offers_ = own.evidence.offers();
  own.place.undo(step);
  if (own.notice) step.act(action::leave_shards{});
  step.log(log_level::error, explain_stay(remark));
  complete(own, errc::last_copy, step);
}

void leave_procedure::complete(request& own, std::error_code error, node_step& step) {
  for (const call_id each : std::exchange(own.calls, {})) step.out.results.push_back({each, error});
}

}  // namespace artillery::detail
