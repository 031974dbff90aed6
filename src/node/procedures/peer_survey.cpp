#include "node/procedures/peer_survey.hpp"

#include <algorithm>
#include <utility>

#include "node/chain_role.hpp"
#include "node/diagnosis/log_copies.hpp"
#include "node/diagnosis/pending_changes.hpp"
#include "node/knobs.hpp"
#include "node/life_cycle/copy_policy.hpp"
#include "node/mutant.hpp"

namespace artillery::detail {

namespace {

// --- the questions of releases up to 0.4: see docs/internals/register-and-log-formats.md ---

constexpr std::string_view epoch_question = "epoch";
constexpr std::string_view machine_question = "machine";

std::string epoch_answer(const peer_report& own) {
  if (own.epoch == 0) return "0";
  if (own.log == log_copy::absent || own.log == log_copy::stopped) return "00";
  if (own.log == log_copy::incomplete) return "000";
  return (own.is_blocked ? "0" : "") + std::to_string(own.epoch);
}

std::string machine_answer(const peer_report& own) {
  if (own.is_leaving) return "leaving";
  if (own.log == log_copy::absent) return "absent";
  if (own.log == log_copy::stopped) return "stopped";
  return own.has_log() ? "complete" : "incomplete";
}

/// Release 0.1 sends an empty answer, and a replica with an incomplete log no epoch. The view stands in for both.
void read_epoch_answer(std::string_view text, const node_id& from, const node_step& step, peer_report& into) {
  const replication::view& chain = step.newest_view();
  const bool has_no_epoch = text.empty() || text == "00" || text == "000";
  into.is_blocked = !has_no_epoch && text.size() > 1 && text.starts_with('0');
  if (has_no_epoch && into.epoch == 0 && lists_node(chain.replicas, from)) into.epoch = chain.epoch;
  if (!has_no_epoch) into.epoch = take_decimal(text);
}

/// These answers do not show whether the chain has a log at all. Releases up to 0.2 send an empty one.
void read_machine_answer(std::string_view text, const node_step& step, peer_report& into) {
  into.is_leaving = text == "leaving";
  const bool has_log = step.facts.replica.machine || step.facts.replica.has_log_entries;
  if (text == "complete") into.log = log_copy::complete;
  if (text == "stopped") into.log = log_copy::stopped;
  if (text == "absent" || (text.empty() && has_log)) into.log = log_copy::absent;
  if (text == "incomplete" && has_log) into.log = log_copy::incomplete;
  into.holds_log = into.log != log_copy::none && into.log != log_copy::absent;
}

void complete_reports(const node_reply& reply, const node_step& step, peer_reports& all) {
  for (const auto& [from, text] : reply.answers) {
    const auto known = all.find(from);
    if (known == all.end() || known->second.runs == peer_report::release::current) continue;
    if (reply.of.asks == ticket::question::epoch) read_epoch_answer(text, from, step, known->second);
    if (reply.of.asks == ticket::question::machine) read_machine_answer(text, step, known->second);
    if (reply.of.asks == ticket::question::position)
      read_copy_answer(text, step.facts.replica.last_epoch, known->second);
  }
}

// --- this node's report ---

log_copy log_copy_of(const replication::replica_status& here) noexcept {
  if (!here.machine) return log_copy::none;
  if (here.machine == replication::machine_state::absent)
    return here.has_ended_log_copy ? log_copy::stopped : log_copy::absent;
  return here.machine == replication::machine_state::complete ? log_copy::complete : log_copy::incomplete;
}

std::vector<std::string> missing_nodes(const node_step& step) {
  std::vector<std::string> all;
  for (const node_id& who : nodes_in_view(step.newest_view())) {
    if (step.lives.is_own(who) || (step.lives.is_present(who) && step.lives.genesis_of(who) == step.genesis)) continue;
    all.push_back(to_string(who));
    const auto member = std::ranges::find(step.facts.members, who, &membership::member::id);
    if (member == step.facts.members.end() || step.lives.is_present(who)) continue;
    all.push_back(member->name);
    all.push_back(to_string(member->at));
  }
  return all;
}

}  // namespace

peer_report own_report(const node_step& step) {
  const replication::replica_status& here = step.facts.replica;
  const replication::quorum_status& votes = step.facts.votes;
  const replication::view& chain = step.newest_view();
  const log_copy log = log_copy_of(here);
  return {
      .known = {step.genesis, step.known_size},
      .lineage = step.lineage,
      .view_epoch = chain.epoch,
      .voters = votes.votes && lists_node(chain.voters, step.settings.id) ? chain.voters.size() : 0,
      .missing = missing_nodes(step),
      .pending = describe_pending(step),
      .replicas_min = step.settings.replicas_min,
      .can_host = step.settings.has_replica() && !here.disk_failed && !step.is_leaving && !step.lineage.is_stopped,
      .is_leaving = step.is_leaving,
      .recovery = step.recovery,
      .is_blocked = here.is_storage_blocked(),
      .is_sound = !here.is_storage_blocked() && (votes.voted_genesis == 0 || votes.votes),
      .is_durable = step.settings.stores_objects,
      .keeps_vote = step.settings.has_directory,
      .epoch = step.is_chain_replica() ? here.view.epoch : 0,
      .has_size = step.is_chain_replica() && !here.has_uncommitted_size && here.size.serial == step.known_size.serial,
      .last = {here.last_epoch, here.last},
      .commit = here.commit,
      .log = log,
      .holds_log = here.has_log_entries || log == log_copy::incomplete || log == log_copy::complete};
}

std::optional<bytes> answer_survey(std::string_view payload, const node_step& step) {
  if (payload == peer_survey::question) return encode_peer_report(own_report(step));
  if (payload == epoch_question) return bytes{epoch_answer(own_report(step))};
  if (payload == machine_question) return bytes{machine_answer(own_report(step))};
  return std::nullopt;
}

/// The answer is "none" and the epoch of the newest view, or the newest committed record and the newest record.
std::optional<std::string> answer_on_copy(std::string_view payload, const replication::replica_status& here) {
  if (here.last == 0 && payload != peer_survey::absence_question) return std::nullopt;
  if (!here.disk_remark.empty()) return "none 0";
  const bool is_serving = is_replica_role(here.role);
  if (here.last == 0 && !is_serving) return "none " + std::to_string(here.view.epoch);
  return std::to_string(here.commit) + ' ' + std::to_string(here.last) +
         (payload == peer_survey::position_question ? '@' + std::to_string(here.last_epoch) : "") +
         (here.machine ? ' ' + std::string{replication::to_string(*here.machine)} : "");
}

// --- the survey ---

std::optional<peer_reports> peer_survey::poll(const std::vector<node_id>& nodes, ticket reply, node_step& step) {
  if (open_queries_ != 0) return std::nullopt;
  if (step.now > asked_at_ + 2 * how_.timeout + how_.interval) reports_.reset();  // as after a pause of this process
  if (!reports_ && step.has_reached(asked_at_ + how_.interval)) {
    asked_at_ = step.now;
    reports_.emplace();
    older_replies_.clear();
    has_asked_older_ = false;
    error_ = {};
    ask(ticket::question::report, nodes, reply, step);
  }
  if (reports_ && open_queries_ == 0 && !std::exchange(has_asked_older_, true)) ask_older_releases(reply, step);
  if (!reports_ || open_queries_ != 0) return std::nullopt;
  for (const node_reply& each : older_replies_) complete_reports(each, step, *reports_);
  reports_->insert_or_assign(step.settings.id, own_report(step));
  step.wake_at(std::max(asked_at_ + how_.interval, step.now + duration{1}));
  return std::exchange(reports_, std::nullopt);
}

void peer_survey::ask(ticket::question what, std::vector<node_id> nodes, ticket reply, node_step& step) {
  std::erase_if(nodes, [&](const node_id& who) { return step.lives.is_own(who) || !step.lives.is_present(who); });
  if (nodes.empty()) return;
  if (knobs::surveyed_by_name_max.is_exceeded_by(nodes.size())) nodes.clear();
  const bool is_position = what == ticket::question::position;
  const std::string_view payload = what == ticket::question::report  ? question
                                   : what == ticket::question::epoch ? epoch_question
                                   : is_position                     ? how_.copy_question
                                                                     : machine_question;
  reply.asks = what;
  ++open_queries_;
  step.act(action::ask_members{reply, std::string{is_position ? node_config::copy_topic : node_config::ping_topic},
                               bytes{std::string{payload}}, std::move(nodes), how_.timeout});
}

void peer_survey::ask_older_releases(ticket reply, node_step& step) {
  std::vector<node_id> older;
  for (const auto& [who, report] : reports_.value()) {
    if (report.runs != peer_report::release::current) older.push_back(who);
  }
  ask(ticket::question::epoch, older, reply, step);
  ask(ticket::question::machine, older, reply, step);
  if (!how_.copy_question.empty()) ask(ticket::question::position, older, reply, step);
}

void peer_survey::on_reply(const node_reply& reply) {
  if (open_queries_ == 0) return;
  --open_queries_;
  if (reply.error) {
    error_ = reply.error;
    reports_.reset();
  }
  if (!reports_) return;
  if (reply.of.asks != ticket::question::report) return older_replies_.push_back(reply);
  for (const auto& [from, text] : reply.answers) {
    if (auto report = decode_peer_report(text)) reports_->emplace(from, *std::move(report));
  }
}

// --- what the reports show ---

std::vector<node_id> nodes_in_view(const replication::view& chain) {
  std::vector<node_id> all;
  for (const auto* list : {&chain.replicas, &chain.learners, &chain.voters}) {
    for (const replication::member& each : *list) {
      if (std::ranges::count(all, each.id.node) == 0) all.push_back(each.id.node);
    }
  }
  return all;
}

std::string explain_unconfirmed(const peer_reports& reports, const node_step& step) {
  const replication::view& chain = step.newest_view();
  for (const replication::member& each : chain.replicas) {
    const auto found = reports.find(each.id.node);
    if (found == reports.end()) return "waiting for an answer of the replica " + step.lives.name_of(each.id.node);
    const peer_report& report = found->second;
    if (report.is_older() || mutant(node_mutation::shrinks_unconfirmed)) continue;
    if (!report.has_size || report.epoch != chain.epoch || report.known.size.serial != step.known_size.serial)
      return "waiting until " + step.lives.name_of(each.id.node) + " confirms the chain's view and size";
  }
  return {};
}

std::string explain_incomplete(const peer_reports& reports, const node_step& step) {
  const replication::view& chain = step.newest_view();
  const bool needs_log =
      std::ranges::any_of(reports, [](const auto& each) { return each.second.log >= log_copy::incomplete; });
  for (const replication::member& each : chain.replicas) {
    const auto found = reports.find(each.id.node);
    if (found == reports.end() || is_complete(found->second, chain, needs_log)) continue;
    const peer_report& report = found->second;
    const std::string name = step.lives.name_of(each.id.node);
    if (report.epoch == 0) return name + " needs a complete copy of the data first";
    if (report.epoch != chain.epoch) return "the chain is changing";
    if (report.is_blocked) return "the replica at " + name + " cannot write to its disk, or its store is damaged";
    const bool runs_log = report.log == log_copy::incomplete || report.log == log_copy::none;
    return explain_incomplete_machine(
        name, runs_log ? replication::machine_state::catching_up : replication::machine_state::absent);
  }
  return {};
}

}  // namespace artillery::detail
