#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>

namespace artillery::replication {

/// Measurement of the disk with a replica's log. All sizes are in bytes.
struct disk_usage {
  /// Free space of a disk that does not report any.
  static constexpr std::uint64_t unlimited = std::uint64_t{1} << 60U;

  std::uint64_t log = 0;           ///< all that a restart needs
  std::uint64_t copy = 0;          ///< the last complete copy or checkpoint, within the log
  std::uint64_t free = unlimited;  ///< without the reserve
  std::uint64_t reserve = 0;       ///< allocated in advance, for the log to use when nothing is free
  bool is_blocked = false;         ///< items wait for space, and the reserve is used up
  /// All thresholds are multiples of this. Simulated disks use less, so that few writes reach them.
  std::uint64_t unit = std::uint64_t{1} << 20U;

  /// Returns the size that the reserve should have. It must hold the writes in flight and the erasures that follow.
  /// It changes in large steps, and so only seldom.
  [[nodiscard]] std::uint64_t reserve_wanted() const noexcept {
    const std::uint64_t for_log = unit + std::min(log, 3 * unit) + log / 16;
    return std::bit_floor(std::min({for_log, (log + free + reserve) / 8, 256 * unit}));
  }
};

}  // namespace artillery::replication
