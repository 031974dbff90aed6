#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>

#include "artillery/clock.hpp"

namespace artillery::replication {

/// Decides how long the head of a chain on disks waits for more writes before it passes on those that it has. If each
/// of many clients waits for its last write, their writes otherwise fall into several groups, and each write waits
/// until the disks have synced another group first.
class write_gathering {
public:
  /// Call this before the writes are passed on. `waiting`: how many there are. `open`: how many are not acknowledged
  /// yet, including these. `sync_takes`: time that the disk needs for a group. Returns until when to wait; nothing if
  /// the writes should be passed on now.
  std::optional<time_point> wait_for_more(std::size_t waiting, std::size_t open, duration sync_takes,
                                          time_point now) noexcept {
    writers_ = std::max(writers_, open);
    if (waiting == 0) return std::nullopt;
    if (!until_) until_ = now + std::min(sync_takes / 2, wait_max);
    if (waiting < writers_ && now < *until_) return until_;
    if (waiting < writers_) writers_ = open;  // some clients have stopped writing
    until_.reset();
    is_over_ = false;
    return std::nullopt;
  }
  /// Time at which `expire` should be called, and the writes be passed on.
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept { return is_over_ ? std::nullopt : until_; }
  void expire(time_point now) noexcept { is_over_ = until_ && *until_ <= now; }

private:
  static constexpr duration wait_max = std::chrono::milliseconds{1};

  std::size_t writers_ = 0;  // about how many writes are open at a time
  std::optional<time_point> until_;
  bool is_over_ = false;
};

}  // namespace artillery::replication
