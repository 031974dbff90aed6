#include "replication/chain/slow_notices.hpp"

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
  return out;
}

std::string describe_slow_disk(const disk_figures& disk) {
  return (disk.is_stalled ? "hangs or is slow: a sync takes at least " : "is slow: a sync takes ") +
         std::to_string(disk.sync_time / std::chrono::milliseconds{1}) +
         " ms. Stop other programs that use this disk, or replace it";
}

}  // namespace artillery::replication
