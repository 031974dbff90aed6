#include "node/procedures/machine_census.hpp"

#include <algorithm>
#include <chrono>

namespace artillery::detail {

namespace {

constexpr duration census_interval = std::chrono::milliseconds{250};
constexpr duration census_timeout = std::chrono::seconds{1};
constexpr std::string_view census_complete = "complete";
constexpr std::string_view census_incomplete = "incomplete";
constexpr std::string_view census_absent = "absent";
constexpr std::string_view census_leaving = "leaving";
constexpr std::string_view census_stopped = "stopped";

}  // namespace

std::string_view machine_census::answer_of(const replication::replica_status& here, bool leaves) noexcept {
  if (leaves) return census_leaving;
  if (here.machine == replication::machine_state::absent)
    return here.has_ended_log_copy ? census_stopped : census_absent;
  return here.machine == replication::machine_state::complete ? census_complete : census_incomplete;
}

void machine_census::poll(const std::vector<node_id>& nodes, ticket reply, node_step& step) {
  if (is_asking_ || !step.has_reached(asks_at_)) return;
  asks_at_ = step.now + census_interval;
  step.wake_at(asks_at_);
  if (nodes.empty()) return on_reply({reply});
  is_asking_ = true;
  step.act(action::ask_members{reply, std::string{node_config::ping_topic}, bytes{std::string{question}}, nodes,
                               census_timeout});
}

void machine_census::on_reply(const node_reply& reply) {
  answers_ = reply.answers;
  is_asking_ = false;
  has_reply_ = true;
}

bool machine_census::keeps_log(const node_id& who) const {
  return has_answered(who, census_complete);
}

/// Older releases send an empty answer.
bool machine_census::lacks_log(const node_id& who) const {
  return has_answered(who, census_absent) || has_answered(who, {});
}

bool machine_census::has_stopped_log(const node_id& who) const {
  return has_answered(who, census_stopped);
}

bool machine_census::is_leaving(const node_id& who) const {
  return has_answered(who, census_leaving);
}

bool machine_census::has_answered(const node_id& who, std::string_view text) const {
  return std::ranges::any_of(answers_, [&](const auto& each) { return each.first == who && each.second == text; });
}

}  // namespace artillery::detail
