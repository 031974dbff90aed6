#include "node/diagnosis/finding_survey.hpp"

#include <algorithm>
#include <string>

#include "node/diagnosis/finding_codec.hpp"
#include "node/diagnosis/replica_survey.hpp"
#include "node/knobs.hpp"

namespace artillery::detail {

namespace {

bool may_stop_calls(const finding& one) noexcept {
  return one.stops_calls() || one.code == finding_code::too_few_replicas ||
         one.code == finding_code::state_machine_failed || one.code == finding_code::state_machine_stalled;
}

}  // namespace

void finding_survey::update(node_step& step) {
  if (reply_) conclude(*std::exchange(reply_, std::nullopt), step);
  const bool is_called = std::exchange(is_wanted_, false);
  if (is_open_) return;
  if (is_called && step.now >= shared_until_) return ask_everyone(step);
  if (reporters_.empty()) {
    if (!findings_.empty() && step.has_reached(shared_until_ + replica_survey::kept_for)) findings_.clear();
    return;
  }
  // A call shares the last answers, but never a report of an outage, which may have ended since.
  if (!is_called && !step.has_reached(watches_at_)) return;
  if (step.now >= shared_until_) return ask_everyone(step);
  asks_reporters_ = true;
  ask(reporters_, step);
}

/// With more than `named_members_max` other members, it asks only those with replicas. If those are too many, too, the
/// query is broadcast.
void finding_survey::ask_everyone(node_step& step) {
  std::vector<node_id> asked = step.lives.others();
  const std::size_t members = asked.size();
  if (knobs::named_members_max.is_exceeded_by(members) && step.settings.has_own_chain) asked = step.lives.other_hosts();
  reporters_.clear();
  if (asked.empty()) return findings_.clear();
  const std::size_t answers = knobs::named_members_max.is_exceeded_by(asked.size()) ? members : asked.size();
  shared_for_ = std::max(replica_survey::shared_for, shared_per_member * static_cast<duration::rep>(answers));
  ask(std::move(asked), step);
}

void finding_survey::ask(std::vector<node_id> asked, node_step& step) {
  const duration timeout = replica_survey::timeout_for(asked, step.facts);
  if (knobs::named_members_max.is_exceeded_by(asked.size())) asked.clear();
  is_open_ = true;
  step.act(action::ask_members{{ticket::owner::findings},
                               std::string{node_config::ping_topic},
                               bytes{std::string{findings_question}},
                               std::move(asked),
                               timeout});
}

void finding_survey::conclude(const node_reply& reply, const node_step& step) {
  is_open_ = false;
  watches_at_ = step.now + std::max(2 * replica_survey::shared_for,
                                    watch_per_member * static_cast<duration::rep>(step.facts.members.size()));
  if (std::exchange(asks_reporters_, false)) {
    std::erase_if(findings_, [this](const finding& each) {
      return may_stop_calls(each) || std::ranges::count(reporters_, each.node) != 0;
    });
  } else {
    shared_until_ = step.now + shared_for_;
    findings_.clear();
  }
  reporters_.clear();
  for (const auto& [from, answer] : reply.answers) {
    auto found = decode_findings(as_bytes(answer), from, step.facts.chains.table).value_or(std::vector<finding>{});
    if (reporters_.size() < knobs::named_members_max.value() && std::ranges::any_of(found, may_stop_calls))
      reporters_.push_back(from);
    for (finding& each : found) add(std::move(each));
  }
}

void finding_survey::add(finding next) {
  // Half of the space is reserved for critical findings.
  if (findings_.size() >= (next.severity == finding_severity::critical ? findings_max : findings_max / 2)) return;
  const auto is_same = [&next](const finding& known) { return known.code == next.code && known.chain == next.chain; };
  if (!next.node.is_none() || std::ranges::none_of(findings_, is_same)) findings_.push_back(std::move(next));
}

}  // namespace artillery::detail
