#include "replication/chain/slow_notices.hpp"

#include <algorithm>
#include <chrono>

namespace artillery::replication {

slow_notices::output slow_notices::update(const replica_status& status, std::string_view directory, time_point now) {
  due_at_ = now + std::chrono::seconds{1};
  output out;
  const auto warn = [&](const std::string& text) {
    out.warnings.push_back("the disk of this replica (" + std::string{directory} + ") " + text);
  };
  if (status.disk.is_slow && periods_.note(status.self.node, now)) {
    warn(describe_slow_disk(status.disk));
    out.events.push_back({event::kind::disk_slow, status.epoch, {}});
  }
  for (const peer_delay& each : status.delays) {
    if (each.is_slow && periods_.note(each.id.node, now))
      out.events.push_back({event::kind::replica_lagging, status.epoch, each.id});
  }
  for (const node_id& each : periods_.expire(now)) {
    if (each == status.self.node && status.disk_remark.empty()) warn("has not been slow for a minute");
  }
  if (const learner_status* const awaited = newly_awaited(status, now))
    out.warnings.push_back(describe_slowed_writes(to_string(awaited->id.node)));
  return out;
}

/// Returns a learner for which the writers have been slowed for a while, once in each period. A short time is usual.
const learner_status* slow_notices::newly_awaited(const replica_status& status, time_point now) {
  constexpr duration usual_time = std::chrono::seconds{5};
  static_cast<void>(awaited_.expire(now));
  const auto found = std::ranges::find_if(status.learners, &learner_status::slows_writes);
  if (found == status.learners.end()) {
    slows_writes_since_.reset();
    return nullptr;
  }
  if (!slows_writes_since_) slows_writes_since_ = now;
  return now >= *slows_writes_since_ + usual_time && awaited_.note(found->id.node, now) ? &*found : nullptr;
}

}  // namespace artillery::replication
