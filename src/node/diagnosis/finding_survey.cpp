#include "node/diagnosis/finding_survey.hpp"

#include <algorithm>
#include <string>

#include "node/diagnosis/finding_codec.hpp"
#include "node/diagnosis/replica_survey.hpp"

namespace artillery::detail {

namespace {

/// A query names its members only if their ids fit into a datagram.
constexpr std::size_t named_members_max = 32;

bool may_stop_calls(const finding& one) noexcept {
  return one.stops_calls() || one.code == finding_code::too_few_replicas ||
         one.code == finding_code::state_machine_failed || one.code == finding_code::state_machine_stalled;
}

}  // namespace

void finding_survey::update(node_step& step) {
  if (reply_) conclude(*std::exchange(reply_, std::nullopt), step.now);
  const bool is_called = std::exchange(is_wanted_, false) && step.now >= shared_until_;
  if (is_open_) return;
  const bool watches = std::ranges::any_of(findings_, may_stop_calls);
  if (is_called || (watches && step.has_reached(shared_until_ + replica_survey::shared_for))) return ask(step);
  if (!findings_.empty() && step.has_reached(shared_until_ + replica_survey::kept_for)) findings_.clear();
}

void finding_survey::ask(node_step& step) {
  std::vector<node_id> asked = step.lives.others();
  const std::size_t members = asked.size();
  if (members > named_members_max && step.settings.has_own_chain) asked = step.lives.other_hosts();
  if (asked.empty()) return findings_.clear();
  const duration timeout = replica_survey::timeout_for(asked, step.facts);
  const bool asks_all = asked.size() > named_members_max;
  shared_for_ = std::max(replica_survey::shared_for,
                         shared_per_member * static_cast<duration::rep>(asks_all ? members : asked.size()));
  if (asks_all) asked.clear();
  is_open_ = true;
  step.act(action::ask_members{{ticket::owner::findings},
                               std::string{node_config::ping_topic},
                               bytes{std::string{findings_question}},
                               std::move(asked),
                               timeout});
}

void finding_survey::conclude(const node_reply& reply, time_point now) {
  is_open_ = false;
  shared_until_ = now + shared_for_;
  findings_.clear();
  for (const auto& [from, answer] : reply.answers) {
    for (finding& each : decode_findings(as_bytes(answer), from).value_or(std::vector<finding>{})) {
      const auto is_same = [&each](const finding& known) {
        return known.code == each.code && known.chain == each.chain;
      };
      // Half of the space is reserved for critical findings.
      if (findings_.size() >= (each.severity == finding_severity::critical ? findings_max : findings_max / 2)) continue;
      if (!each.node.is_none() || std::ranges::none_of(findings_, is_same)) findings_.push_back(std::move(each));
    }
  }
}

}  // namespace artillery::detail
