#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "artillery/clock.hpp"
#include "artillery/replication/figures.hpp"

namespace artillery::replication {

/// Measures the syncs of a disk, including the one in progress, and decides whether the disk is slow or hangs. A pause
/// of the process does not count as time of the disk.
class sync_meter {
public:
  /// Like `slow_sync`, for `disk_figures::is_stalled`.
  static constexpr duration stalled_sync = std::chrono::seconds{1};
  /// The disk is slow when slow syncs add up to this time. Each second with fast syncs takes a quarter of a second off.
  static constexpr duration slow_in_all = std::chrono::seconds{3};
  /// Slow syncs no longer count when the disk has been idle for this long.
  static constexpr duration forgotten_after = std::chrono::minutes{1};

  /// The idle disk was given something.
  void begin(time_point now) noexcept;
  /// Returns how long the sync took, if it was reported to hang.
  std::optional<duration> finish(bool has_more, time_point now) noexcept;
  /// The sync in progress does not count, since the disk is full or has failed.
  void cancel() noexcept;

  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;
  void expire(std::uint64_t bytes_waiting, time_point now) noexcept;

  /// Returns true once for each sync that lasts for `limit`. Call it after `expire`.
  [[nodiscard]] bool begins_to_hang(duration limit) noexcept;

  [[nodiscard]] bool is_busy() const noexcept { return is_busy_; }
  /// About how long a sync takes. It changes more slowly than `disk_figures::sync_time`.
  [[nodiscard]] duration usual() const noexcept { return usual_; }
  /// Returns the figures without `log_bytes`.
  [[nodiscard]] disk_figures figures() const noexcept;

private:
  void count(time_point now) noexcept;
  [[nodiscard]] bool exceeds(duration limit) const noexcept { return waited_ >= limit + transfer_; }

  bool is_busy_ = false;
  time_point counted_at_{};
  time_point finished_at_{};
  duration waited_{};    ///< for the sync in progress
  duration transfer_{};  ///< allowed for its bytes
  duration average_{};
  duration usual_{};
  duration slow_sum_{};
  duration last_slow_{};
  bool is_slow_ = false;
  bool hangs_ = false;
};

}  // namespace artillery::replication
