#include "node/procedures/leave_procedure.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/deadline.hpp"
#include "node/diagnosis/advice.hpp"
#include "node/diagnosis/log_copies.hpp"

namespace artillery::detail {

namespace {

/// Payload of the message that withdraws the request to be dropped.
constexpr std::string_view stays = "stays";
/// Time for a replica that was dropped to notify the others that it no longer answers reads.
constexpr duration notice_wait = std::chrono::milliseconds{100};
/// Maximum time for leaving, once it no longer waits for another copy.
constexpr duration going_max = std::chrono::seconds{6};
/// Interval at which a waiting node checks the progress of the others.
constexpr duration progress_interval = std::chrono::milliseconds{250};
/// Interval at which the log repeats what the node waits for.
constexpr duration remark_interval = std::chrono::seconds{10};
/// Other tickets have the place of the notified node, from 1 on.
constexpr ticket of_leaving_cluster{ticket::owner::leave, 0};

bool runs_log(const replication::replica_status& here) noexcept {
  return here.machine && *here.machine != replication::machine_state::absent;
}

}  // namespace

void leave_procedure::begin(call_id call, std::string reason, const leave_options& how, time_point now) {
  if (!request_) request_ = request{};
  request_->calls.push_back(call);
  if (request_->reason.empty()) request_->reason = std::move(reason);
  const time_point until = deadline_after(now, how.timeout()).value_or(time_point::max());
  request_->until = std::max(request_->until, until);
  request_->is_forced = request_->is_forced || how.force();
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
  const std::uint64_t place = reply.of.number;
  if (going_ && place == of_leaving_cluster.number) going_->has_left_cluster = true;
  if (request_ && !reply.error && place != 0 && place <= request_->notified.size())
    request_->decision.answered_by(request_->notified[static_cast<std::size_t>(place - 1)]);
}

void leave_procedure::on_census(const node_reply& reply) {
  if (request_ && !going_ && reply.of.number == request_->calls.front()) request_->census.on_reply(reply);
}

void leave_procedure::update(node_step& step) {
  if (request_ && !going_) request_->is_forced ? go(step) : decide(step);
  if (!going_) return;
  const bool is_done = step.has_reached(going_->replica_until) && going_->has_left_cluster;
  if (!is_done && !step.has_reached(going_->until)) return;
  complete({}, step);
  step.out.stop = std::error_code{};
}

departure_facts leave_procedure::facts_of(const node_step& step) const {
  departure_facts facts;
  if (step.facts.is_private || !step.settings.has_replica()) return facts;  // no node can take over
  const replication::replica_status& here = step.facts.replica;
  const chain_lives& lives = step.lives;
  facts.has_copy = step.is_chain_replica();
  const auto remains = [&](const node_id& who) {
    return !lives.is_own(who) && lives.is_present(who) && !others_leaving_.contains(who);
  };
  for (const replication::member& each : here.view.replicas) {
    const bool is_complete = lives.fate_of(each.id) == replica_fate::here && lives.is_alive(each.id.node);
    if (is_complete && remains(each.id.node)) facts.replicas.push_back(each.id.node);
  }
  const auto& kept_out = here.view.kept_out;
  for (const std::vector<replication::member>* list : {&here.view.learners, &here.candidates}) {
    for (const replication::member& each : *list) {
      const bool is_barred = std::find(kept_out.begin(), kept_out.end(), each.id.node) != kept_out.end();
      if (!is_barred && remains(each.id.node)) facts.newcomers.push_back(each.id.node);
    }
  }
  const std::vector<node_id> others = lives.others();
  facts.has_company = std::any_of(others.begin(), others.end(), remains);
  return facts;
}

void leave_procedure::decide(node_step& step) {
  const departure_facts facts = facts_of(step);
  const std::vector<node_id> heirs = find_log_heirs(facts, step);
  // A program may end the logs of all its nodes first.
  const auto keeps_log = [&](const node_id& who) {
    return request_->census.keeps_log(who) || (!runs_log(step.facts.replica) && request_->census.has_stopped_log(who));
  };
  if (!heirs.empty() && std::ranges::none_of(heirs, keeps_log)) return wait_for_log(heirs, step);

  departure& decision = request_->decision;
  const bool had_asked = decision.has_asked();
  const departure::step next = decision.next(facts, step.now);
  if (next == departure::step::go) {
    if (facts.has_copy && facts.replicas.empty() && step.facts.replica.last > 0)
      step.log(log_level::warning, std::string{last_copy_leaves_notice} + note_on_root(step.settings));
    if (request_->has_log && heirs.empty()) step.log(log_level::warning, std::string{last_log_leaves_notice});
    return go(step);
  }
  if (next == departure::step::ask) ask_to_be_dropped(facts.replicas, step);
  if (had_asked && !decision.has_asked()) step.act(action::cancel_retire{});  // the others are gone or leave, too
  if (step.has_reached(request_->until) && facts.replicas.empty()) return abort_leave(step);
  report_wait(explain_wait_to_leave(facts, step), facts.replicas.empty(), step);
  step.wake_at(step.now + progress_interval);
  if (const auto deadline = decision.next_deadline()) step.wake_at(*deadline);
}

/// If this node may have a copy of the replicated log, returns the nodes that will continue the chain.
std::vector<node_id> leave_procedure::find_log_heirs(const departure_facts& facts, node_step& step) {
  // The only copy is not complete during a long call of its machine.
  const replication::replica_status& own = step.facts.replica;
  if (!step.facts.is_private && (runs_log(own) || own.has_log_entries)) request_->has_log = true;
  if (!request_->has_log) return {};
  std::set<node_id> all{facts.newcomers.begin(), facts.newcomers.end()};
  for (const replication::member& each : step.newest_view().replicas) all.insert(each.id.node);
  std::vector<node_id> heirs{all.begin(), all.end()};
  std::erase_if(heirs, [&](const node_id& who) { return step.lives.is_own(who) || !step.lives.is_present(who); });
  request_->census.poll(heirs, {ticket::owner::census, request_->calls.front()}, step);
  std::erase_if(heirs,
                [&](const node_id& who) { return others_leaving_.contains(who) || request_->census.is_leaving(who); });
  return heirs;
}

void leave_procedure::wait_for_log(const std::vector<node_id>& heirs, node_step& step) {
  if (std::exchange(request_->decision, {}).has_asked()) step.act(action::cancel_retire{});
  if (!request_->census.has_reply()) return;
  report_wait("waiting until another node has a complete copy of the replicated log: see the status of the log at " +
                  step.lives.names_of(heirs),
              true, step);
  if (step.has_reached(request_->until)) abort_leave(step);
}

void leave_procedure::ask_to_be_dropped(const std::vector<node_id>& replicas, node_step& step) {
  step.act(action::retire{});
  std::vector<node_id>& notified = request_->notified;
  for (const node_id& each : replicas) {
    const auto place = static_cast<std::size_t>(std::find(notified.begin(), notified.end(), each) - notified.begin());
    if (place == notified.size()) notified.push_back(each);
    const ticket reply{ticket::owner::leave, place + 1};
    step.act(action::send_message{each, std::string{topic}, {}, departure::removal_wait_max, reply});
  }
}

void leave_procedure::report_wait(std::string text, bool is_logged, node_step& step) {
  const bool is_news = request_->remark.empty() || step.now >= request_->logged_at + remark_interval;
  request_->remark = std::move(text);
  if (!is_news || !is_logged) return;
  request_->logged_at = step.now;
  step.log(log_level::warning, "leaving: " + request_->remark + note_on_root(step.settings));
}

/// No other node has the data, and the timeout has passed.
void leave_procedure::abort_leave(node_step& step) {
  for (const node_id& each : request_->notified)
    step.act(action::send_message{each, std::string{topic}, bytes{stays}, membership::send_options{}.timeout});
  step.log(log_level::error, std::string{last_copy_stays_advice} + note_on_root(step.settings));
  complete(errc::last_copy, step);
  request_.reset();
}

/// Leaves now, without waiting for others to have the data. The others drop the replica when they learn that the node
/// leaves. A retired replica then notifies the tail, which need not wait for its lease to end.
void leave_procedure::go(node_step& step) {
  const bool is_listed = step.is_chain_replica() && step.facts.replica.view.replicas.size() > 1;
  going_ = going{step.now + going_max, step.now};
  if (is_listed || request_->decision.has_asked()) {
    step.act(action::retire{});
    going_->replica_until += is_listed ? departure::removal_wait_max : notice_wait;
  }
  step.act(action::leave_cluster{of_leaving_cluster, request_->reason});
}

void leave_procedure::complete(std::error_code error, node_step& step) {
  for (const call_id each : std::exchange(request_->calls, {})) step.out.results.push_back({each, error});
}

}  // namespace artillery::detail
