#include "node/diagnosis/replica_survey.hpp"

#include <algorithm>
#include <string>

#include "node/chain_role.hpp"
#include "node/diagnosis/slow_machines.hpp"

namespace artillery::detail {

namespace {

/// A status waits this long for a node that does not answer, plus two round trips.
constexpr duration survey_timeout_min = std::chrono::milliseconds{250};
constexpr duration survey_timeout_max = std::chrono::milliseconds{750};

/// Returns a row without figures for each node. The voters include most replicas that were dropped.
std::vector<replica_figures> survey_rows(const replication::view& chain, const node_facts& facts) {
  std::vector<replica_figures> rows;
  for (const auto* list : {&chain.replicas, &chain.learners, &chain.voters}) {
    for (const replication::member& each : *list) {
      if (std::ranges::count(rows, each.id.node, &replica_figures::id) != 0) continue;
      const auto known = std::ranges::find(facts.members, each.id.node, &membership::member::id);
      rows.push_back({each.id.node, known == facts.members.end() ? "" : known->name, role_in(chain, each.id)});
    }
  }
  return rows;
}

void fill_survey_rows(std::vector<replica_figures>& rows, const std::map<node_id, replica_answer>& answers) {
  std::uint64_t newest = 0;
  for (replica_figures& row : rows) {
    const auto found = answers.find(row.id);
    if (found == answers.end()) continue;
    const replica_answer& answer = found->second;
    row.has_answered = true;
    row.disk = answer.disk;
    row.machine = answer.machine;
    row.is_disk_blocked = answer.is_disk_blocked;
    // The head comes first. A node outside the chain may hold records that the chain never had.
    if (row.role != replication::role::none) newest = std::max(newest, answer.last);
    // After a restart, nothing counts as stored until the first fsync, although the replica lacks no record.
    const std::uint64_t held = answer.stored == 0 && is_replica_role(row.role) ? answer.last : answer.stored;
    row.lag = newest - std::min(newest, held);
    for (const replication::peer_delay& each : answer.delays) {
      const auto other = std::ranges::find(rows, each.id.node, &replica_figures::id);
      if (other == rows.end()) continue;
      other->delay = std::max(other->delay, each.delay);
      other->is_lagging = other->is_lagging || each.is_slow;
    }
  }
}

}  // namespace

duration replica_survey::longest_round_trip(const std::vector<node_id>& asked, const node_facts& facts) {
  duration round_trip{};
  for (const membership::member& each : facts.members) {
    if (each.round_trip > round_trip && std::ranges::count(asked, each.id) != 0) round_trip = each.round_trip;
  }
  return round_trip;
}

duration replica_survey::timeout_for(const std::vector<node_id>& asked, const node_facts& facts) {
  return std::min(survey_timeout_min + 2 * longest_round_trip(asked, facts), survey_timeout_max);
}

void replica_survey::on_event(const replication::event& what, time_point now) {
  using kind = replication::event::kind;
  if (what.what == kind::replica_slow || what.what == kind::replica_lagging || what.what == kind::disk_slow ||
      what.what == kind::chain_stopped)
    watches_until_ = now + watched_for;
}

void replica_survey::update(node_step& step, bool holds_calls) {
  if (!asked_ && is_due(step)) ask(step);
  has_new_call_ = false;
  if (reply_) {
    conclude(step);
    log_changes(step);
    step.wake_at(concluded_at_ + interval);
  }
  if (!figures_.empty() && step.has_reached(concluded_at_ + kept_for)) figures_.clear();
  if (asked_ || holds_calls) return;
  for (const call_id each : std::exchange(calls_, {})) step.out.results.push_back({each});
}

bool replica_survey::is_due(node_step& step) const {
  const bool is_fresh = step.now < concluded_at_ + shared_for && epoch_ == step.newest_view().epoch;
  if (has_new_call_ && !is_fresh) return true;
  const bool watches = step.now < watches_until_ || !slow_nodes_.empty();
  return watches && step.has_reached(concluded_at_ + interval);
}

void replica_survey::ask(node_step& step) {
  asked_ = step.newest_view();
  // The others answer now, too. The reply may come much later.
  answers_.emplace(step.settings.id, replica_answer_of(step.facts.replica));
  const std::vector<replica_figures> rows = survey_rows(*asked_, step.facts);
  std::vector<node_id> others;
  for (const membership::member& each : step.facts.members) {
    if (std::ranges::count(rows, each.id, &replica_figures::id) == 0) continue;
    if (step.lives.is_own(each.id) || !step.lives.is_present(each.id)) continue;
    others.push_back(each.id);
  }
  const ticket own{ticket::owner::survey};
  if (others.empty()) return on_reply({own});
  const duration timeout = timeout_for(others, step.facts);
  step.act(action::ask_members{own, std::string{node_config::ping_topic}, bytes{std::string{replica_answer::question}},
                               std::move(others), timeout});
}

/// After an error of the query, the other nodes appear without an answer.
void replica_survey::conclude(node_step& step) {
  for (const auto& [from, text] : reply_->answers) {
    if (auto answer = parse_replica_answer(text)) answers_.emplace(from, *std::move(answer));
  }
  figures_ = survey_rows(*asked_, step.facts);
  fill_survey_rows(figures_, answers_);
  epoch_ = asked_->epoch;
  concluded_at_ = step.now;
  asked_.reset();
  answers_.clear();
  reply_.reset();
}

/// Only nodes of the chain log and keep asking, since a cluster may have thousands of others. The replica logs its own
/// disk. A node is logged a second time when its disk turns out to be the cause.
void replica_survey::log_changes(node_step& step) {
  const bool is_of_chain = std::ranges::count(figures_, step.settings.id, &replica_figures::id) != 0;
  for (const replica_figures& each : figures_) {
    if (!is_of_chain || !each.is_slow() || (step.lives.is_own(each.id) && each.disk.is_slow)) continue;
    const bool has_new_cause = has_slow_syncs(each) && slow_disks_.note(each.id, step.now);
    if (slow_nodes_.note(each.id, step.now) || has_new_cause)
      step.log(log_level::warning, explain_slow_machine(each, step.lives.name_of(each.id)));
  }
  static_cast<void>(slow_disks_.expire(step.now));
  for (const node_id& each : slow_nodes_.expire(step.now)) {
    const auto row = std::ranges::find(figures_, each, &replica_figures::id);
    if (row != figures_.end() && row->has_answered && !row->is_slow())
      step.log(log_level::warning, step.lives.name_of(each) + " has not been slow for a minute");
  }
}

}  // namespace artillery::detail
