#include "node/survey/survey_rounds.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "node/knobs.hpp"
#include "node/mutant.hpp"

namespace artillery::detail {

std::optional<survey_result> survey_rounds::poll(const std::vector<node_id>& nodes, node_step& step) {
  ARTILLERY_INVARIANT(step.survey != nullptr);
  if (open_ && step.now > begun_at_ + peer_survey::age_max) open_.reset();
  if (!open_) {
    if (!step.has_reached(begun_at_ + interval_)) return std::nullopt;
    open_ = step.survey->next_round();
    begun_at_ = step.now;
  }
  peer_survey::progress found = step.survey->ask(nodes, *open_, depth_, step);
  if (!found.is_complete) return std::nullopt;
  open_.reset();
  step.wake_at(std::max(begun_at_ + interval_, step.now + duration{1}));
  return std::move(found.so_far);
}

survey_result survey_rounds::so_far(const std::vector<node_id>& nodes, node_step& step) const {
  return step.survey->ask(nodes, open_.value_or(step.survey->next_round()), depth_, step).so_far;
}

std::optional<survey_result> call_survey::update(const std::vector<node_id>& nodes, node_step& step) {
  if (auto ended = rounds_.poll(nodes, step)) {
    ended->answered.erase(step.settings.id);
    for (const auto& [who, report] : ended->answered) answers_.insert_or_assign(who, report);
    latest_ = std::move(ended);
    is_current_ = true;
  }
  std::erase_if(answers_, [&](const auto& each) {
    return step.lives.has_left(each.first) ||
           (!step.lives.is_present(each.first) && mutant(node_mutation::forgets_silent_nodes));
  });
  if (!latest_) return std::nullopt;
  survey_result peers{{{step.settings.id, own_report(step)}}};
  for (const auto& [who, report] : answers_) {
    const bool is_fresh = latest_->answered.contains(who) && step.lives.is_present(who);
    (is_fresh ? peers.answered : peers.earlier).emplace(who, report);
    if (!is_fresh) peers.silent.push_back(who);
  }
  // A node that has appeared since the round is silent, too: it has not been heard yet.
  for (const node_id& who : nodes) {
    if (step.lives.is_own(who) || !step.lives.is_present(who) || answers_.contains(who)) continue;
    if (std::ranges::count(peers.silent, who) == 0) peers.silent.push_back(who);
  }
  return peers;
}

peer_reports call_survey::offers() const {
  peer_reports all = answers_;
  std::erase_if(all, [](const auto& each) { return !each.second.can_host; });
  return all;
}

void call_survey::ask_again(const std::vector<node_id>& nodes, node_step& step) {
  rounds_.restart();
  is_current_ = false;
  static_cast<void>(update(nodes, step));
}

std::vector<node_id> newcomers_of(const survey_result& peers, time_point since, node_step& step) {
  // A plain member never answers, and a node of another cluster never finds this chain.
  const bool is_early = !knobs::newcomers_wait.reached_if(step.has_reached(since + knobs::newcomers_wait.value()));
  const replication::view& chain = step.newest_view();
  const auto takes_part = [&](const node_id& who) {
    return lists_node(chain.replicas, who) || lists_node(chain.learners, who) ||
           lists_node(step.facts.replica.candidates, who);
  };
  std::vector<node_id> all;
  for (const node_id& who : peers.silent) {
    const auto said = peers.earlier.find(who);
    const bool is_host = step.lives.is_host(who) && !step.lives.is_of_other_chain(who);
    const bool says_nothing = said == peers.earlier.end() || said->second.is_older();
    if (says_nothing && (is_early || is_host || takes_part(who))) all.push_back(who);
  }
  for (const auto& [who, report] : peers.answered) {
    const bool looks_for_chain = report.can_host && report.known.genesis == 0;
    if (report.is_older() ? is_early || takes_part(who) : is_early && looks_for_chain) all.push_back(who);
  }
  return all;
}

}  // namespace artillery::detail
