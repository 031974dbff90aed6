#include "node/procedures/leave_procedure.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "base/deadline.hpp"
#include "node/diagnosis/advice.hpp"
#include "node/diagnosis/log_copies.hpp"
#include "node/knobs.hpp"
#include "node/mutant.hpp"
#include "node/procedures/tail_request.hpp"
#include "node/voter_roll.hpp"

namespace artillery::detail {

namespace {

/// Payload of the message that withdraws the request to be dropped.
constexpr std::string_view stays = "stays";
/// How long a node waits to be dropped. That does not happen if the others run an older release, or voters are away.
constexpr duration removal_wait_max = std::chrono::seconds{1};
constexpr duration resignation_interval = std::chrono::milliseconds{10};
/// Time for a replica that was dropped to notify the others that it no longer answers reads.
constexpr duration notice_wait = std::chrono::milliseconds{100};
/// Interval at which the log repeats what the node waits for.
constexpr duration remark_interval = std::chrono::seconds{10};
/// The tickets of the survey have the number of a call.
constexpr ticket of_leaving_cluster{ticket::owner::leave, 0};

/// Returns the nodes that may take a replica soon. A silent one may be about to answer, and older releases do not
/// report whether they can.
std::vector<node_id> newcomers_of(const peer_reports& reports, bool is_early, const node_step& step) {
  const replication::view& chain = step.newest_view();
  std::vector<node_id> all = step.lives.others();
  std::erase_if(all, [&](const node_id& who) {
    const auto found = reports.find(who);
    const bool says_nothing = found == reports.end() || found->second.is_older();
    if (!says_nothing) return !(is_early && found->second.can_host && found->second.known.genesis == 0);
    return !is_early && !lists_node(chain.replicas, who) && !lists_node(chain.learners, who) &&
           !lists_node(step.facts.replica.candidates, who);
  });
  return all;
}

/// Returns the working voters if votes follow replicas. Otherwise waiting would not keep the majority.
std::vector<node_id> movable_voters(const peer_reports& reports, const node_step& step) {
  const replication::view& chain = step.newest_view();
  const auto is_older = [&](const replication::member& each) {
    return reports.contains(each.id.node) && reports.at(each.id.node).runs != peer_report::release::current;
  };
  std::vector<node_id> voters;
  if (!step.settings.replace_voters || std::ranges::any_of(chain.replicas, is_older)) return voters;
  for (const replication::member& each : chain.voters) {
    if (voter_roll{chain, step.facts, step.lives}.works(each)) voters.push_back(each.id.node);
  }
  return voters;
}

}  // namespace

void leave_procedure::begin(call_id call, std::string reason, const leave_options& how, time_point now) {
  request& own = request_ ? *request_ : request_.emplace(request{});
  if (own.calls.empty()) own.since = now;
  own.calls.push_back(call);
  if (own.reason.empty()) own.reason = std::move(reason);
  own.until = std::max(own.until, deadline_after(now, how.timeout()).value_or(time_point::max()));
  own.is_forced = own.is_forced || how.force();
}

bool leave_procedure::on_message(const membership::message& said) {
  const bool leaves = said.payload.text() != stays;
  if (leaves) others_leaving_.insert(said.origin);
  if (!leaves) others_leaving_.erase(said.origin);
  return leaves;
}

void leave_procedure::on_replica_removed(time_point now) {
  if (going_ && now < going_->replica_until) going_->replica_until = now + notice_wait;
}

void leave_procedure::on_reply(const node_reply& reply) {
  if (going_ && reply.of.number == of_leaving_cluster.number) going_->has_left_cluster = true;
  if (request_ && !going_ && reply.of.number == request_->calls.front()) request_->survey.on_reply(reply);
}

void leave_procedure::update(node_step& step) {
  if (request_ && !going_) request_->is_forced ? go(*request_, true, step) : decide(*request_, step);
  if (!request_ || !going_) return;
  const bool is_done = step.has_reached(going_->replica_until) && going_->has_left_cluster;
  if (!is_done && !knobs::going_max.reached_if(step.has_reached(going_->until))) return;
  complete(*request_, {}, step);
  step.out.stop = std::error_code{};
}

/// Returns no value until the other nodes have been asked. They were asked after this node began to report its leave,
/// so of two nodes that leave, at least one knows of the other.
std::optional<release_verdict> leave_procedure::judge(request& own, node_step& step) {
  const replication::view& chain = step.newest_view();
  const peer_report here = own_report(step);
  const bool has_part = step.is_chain_replica() || here.voters != 0 || (here.holds_log && chain.epoch != 0);
  if (step.facts.is_private || !has_part || mutant(node_mutation::leaves_with_last_copy)) return release_verdict{};
  const ticket reply{ticket::owner::leave, own.calls.front()};
  if (auto fresh = own.survey.poll(own.asks_all ? step.lives.others() : nodes_in_view(chain), reply, step)) {
    own.reports = std::move(fresh);
    own.asked_at = own.survey.asked_at();
  }
  if (!own.reports) return std::nullopt;
  peer_reports& reports = *own.reports;
  reports.insert_or_assign(step.settings.id, here);
  std::erase_if(reports, [&](const auto& each) { return !step.lives.is_present(each.first); });
  const bool is_early = !knobs::newcomers_wait.reached_if(step.has_reached(own.since + knobs::newcomers_wait.value()));
  release_request asked{step.settings.id, step.is_chain_replica() ? step.settings.replicas_min : 1,
                        movable_voters(reports, step), newcomers_of(reports, is_early, step)};
  // A drained node takes nothing, and a view may still list the former process of this one.
  replication::view judged = chain;
  judged.kept_out.insert(judged.kept_out.end(), step.facts.drained.begin(), step.facts.drained.end());
  if (!step.is_chain_replica())
    std::erase_if(judged.replicas, [&](const auto& each) { return step.lives.is_own(each.id.node); });
  release_verdict verdict = may_release(asked, judged, reports);
  // An operator may be about to admit a node again that the chain keeps out.
  if (is_early && verdict.lacks == shortfall::copy && verdict.holders.empty() && verdict.successors.empty()) {
    std::ranges::copy_if(chain.kept_out, std::back_inserter(verdict.successors), [&](const node_id& who) {
      return step.lives.is_present(who) && (!reports.contains(who) || reports.at(who).can_host);
    });
  }
  own.asks_all = own.asks_all || !verdict.is_safe();
  return verdict;
}

void leave_procedure::decide(request& own, node_step& step) {
  const auto verdict = judge(own, step);
  if (!verdict && own.survey.error() && step.has_reached(own.until)) {
    step.log(log_level::error, "this node stays, since it cannot ask the others: " + own.survey.error().message());
    complete(own, errc::timed_out, step);
    return request_.reset();
  }
  if (!verdict) return;
  const replication::view& chain = step.newest_view();
  const bool is_last_copy = verdict->holders.empty() && verdict->lacks != shortfall::vote;
  const bool is_overdue = step.has_reached(own.until);
  // Only the last copy is worth an endless wait, and none on a disk while no majority can admit its successor.
  const bool is_in_vain = knobs::successor_wait.reached_if(
      step.has_reached(own.since + knobs::successor_wait.value()) && chain.learners.empty());
  const bool returns_later = step.settings.stores_objects && !has_majority(chain, step.lives);
  const bool waits =
      verdict->is_worth_waiting() && (is_last_copy ? !(is_in_vain && returns_later) : !(is_overdue || is_in_vain));
  if (waits && is_overdue) {
    keep_place(own, step);
    step.log(log_level::error, std::string{last_copy_stays_advice} + ". It was " +
                                   explain_wait_to_leave(*verdict, step) + note_on_root(step.settings));
    complete(own, errc::last_copy, step);
    return request_.reset();
  }
  if (waits) {
    report_wait(own, explain_wait_to_leave(*verdict, step), true, step);
    // A vote moves only from a node without a replica, and the chain should not lack a copy for that.
    const bool has_surplus = chain.replicas.size() > step.size() && !verdict->holders.empty();
    if (verdict->lacks != shortfall::vote || (step.is_chain_replica() && !has_surplus)) {
      keep_place(own, step);
      std::vector<node_id> ready = verdict->successors;
      std::erase_if(ready, [&](const node_id& who) {
        return !own.reports.value().contains(who) || std::ranges::count(chain.kept_out, who) != 0;
      });
      return admit_successor(ready, own.admits_at, step);
    }
  }
  if (!resign(own, step)) return;
  const bool needs_drop = step.is_chain_replica() && !verdict->holders.empty();
  const bool is_withdrawn = (!needs_drop && !waits) || withdraw(own, step);
  if (!waits && !is_withdrawn) report_wait(own, "waiting until the chain continues without this node", false, step);
  if (waits || !is_withdrawn) return;
  if (is_last_copy && !verdict->is_safe()) {
    if (verdict->lacks == shortfall::copy && step.is_chain_replica() && step.facts.replica.last > 0)
      step.log(log_level::warning, std::string{last_copy_leaves_notice} + note_on_root(step.settings));
    if (own_report(step).holds_log) step.log(log_level::warning, std::string{last_log_leaves_notice});
  }
  if (!is_last_copy && verdict->is_worth_waiting())
    step.log(log_level::error,
             "this node leaves at its timeout, although the chain needs it. Keep its directory, and "
             "start it again. It was " +
                 explain_wait_to_leave(*verdict, step) + note_on_root(step.settings));
  go(own, !is_last_copy || verdict->lacks != shortfall::copy, step);
}

/// Returns whether the entries that this node has accepted as the leader have finished.
bool leave_procedure::resign(request& own, node_step& step) {
  if (!step.facts.log || !step.settings.has_replica() || mutant(node_mutation::leaves_as_leader)) return true;
  if (!own.resigned_at) step.act(action::resign{true});
  own.resigned_at = own.resigned_at.value_or(step.now);
  if (step.facts.log->leader != step.settings.id) return true;
  if (knobs::resignation_max.reached_if(step.now >= *own.resigned_at + knobs::resignation_max.value())) return true;
  step.wake_at(step.now + resignation_interval);
  return false;
}

/// Returns whether the others have had their time to drop this node. The message also keeps its vote moving.
bool leave_procedure::withdraw(request& own, node_step& step) {
  if (!own.retired_at) step.act(action::retire{});
  own.retired_at = own.retired_at.value_or(step.now);
  if (step.has_reached(own.notifies_at)) {
    own.notifies_at = step.now + removal_wait_max;
    step.wake_at(own.notifies_at);
    for (const replication::member& each : step.newest_view().replicas) {
      if (step.lives.is_own(each.id.node) || !step.lives.is_present(each.id.node)) continue;
      own.notified.insert(each.id.node);
      step.act(action::send_message{each.id.node, std::string{topic}, {}, removal_wait_max});
    }
  }
  // The node that this one relies on may have begun to leave since an earlier report.
  return step.has_reached(*own.retired_at + removal_wait_max) &&
         (own.asked_at >= *own.retired_at || own.survey.error());
}

/// Undoes `resign` and `withdraw`: the others are gone, or leave, too.
void leave_procedure::keep_place(request& own, node_step& step) {
  if (std::exchange(own.resigned_at, std::nullopt)) step.act(action::resign{false});
  if (std::exchange(own.retired_at, std::nullopt)) step.act(action::cancel_retire{});
  own.notifies_at = {};
  for (const node_id& each : std::exchange(own.notified, {}))
    step.act(action::send_message{each, std::string{topic}, bytes{stays}, membership::send_options{}.timeout});
}

void leave_procedure::report_wait(request& own, std::string text, bool is_logged, node_step& step) {
  own.remark = std::move(text);
  // Nodes outside the view have not been asked in the first moment.
  if (!is_logged || step.now < own.since + removal_wait_max / 2 || step.now < own.logged_at + remark_interval) return;
  own.logged_at = step.now;
  step.log(log_level::warning, "leaving: " + own.remark + note_on_root(step.settings));
}

/// Leaves now, without waiting for others to have the data. The others drop the replica when they learn that the node
/// leaves. A retired replica then notifies the tail, which need not wait for its lease to end.
void leave_procedure::go(request& own, bool expects_drop, node_step& step) {
  const bool is_listed = step.is_chain_replica() && step.facts.replica.view.replicas.size() > 1;
  going_ = going{step.now + knobs::going_max.value(), step.now};
  if (is_listed || own.retired_at) {
    step.act(action::retire{});
    going_->replica_until += is_listed && expects_drop ? removal_wait_max : notice_wait;
  }
  step.act(action::leave_cluster{of_leaving_cluster, own.reason});
}

void leave_procedure::complete(request& own, std::error_code error, node_step& step) {
  for (const call_id each : std::exchange(own.calls, {})) step.out.results.push_back({each, error});
}

}  // namespace artillery::detail
