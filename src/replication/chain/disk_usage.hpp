#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <optional>

#include "artillery/clock.hpp"
#include "replication/interface/disk_margin.hpp"

namespace artillery::replication {

[[nodiscard]] constexpr std::uint64_t excess_of(std::uint64_t value, std::uint64_t limit) noexcept {
  return value - std::min(value, limit);
}

/// What one account of a `space_budget` has and needs, in bytes. A *copy* is any compaction: of a log, of an engine, or
/// of a journal by a snapshot.
struct space_claim {
  std::uint64_t used = 0;
  std::uint64_t unwritten = 0;  ///< accepted, and still to be written by an engine
  std::uint64_t copy = 0;       ///< temporary space for its next copy
  std::uint64_t copied = 0;     ///< the part of it that is in use
  /// The same for an engine. It gives others no room, since the engine may have returned it already.
  std::uint64_t compacted = 0;
  std::uint64_t garbage = 0;   ///< what copies would free beyond that
  std::uint64_t doubtful = 0;  ///< the part of it that may be data, since the store cannot tell its size
  std::uint64_t incoming = 0;  ///< what a learner has still to receive
  bool is_copying = false;
  bool frees_log = false;      ///< a copy of its log is due or in progress
  bool is_compacting = false;  ///< its engine or state machine frees space, which may take any time

  friend bool operator==(const space_claim&, const space_claim&) noexcept = default;
};

/// The claims of the other accounts on a file system, together.
struct other_claims {
  std::uint64_t count = 0;
  std::uint64_t used = 0;
  std::uint64_t unwritten = 0;
  std::uint64_t largest_copy = 0;
  std::uint64_t copied = 0;
  std::uint64_t compacted = 0;
  std::uint64_t still_to_copy = 0;  ///< of the copies in progress
  std::uint64_t ahead = 0;          ///< the same for those that began before this account's copy
  std::uint64_t garbage = 0;
  std::uint64_t doubtful = 0;
  std::uint64_t largest_copy_max = 0;  ///< if all that is doubtful is data
  std::uint64_t incoming = 0;          ///< for the learners that began before this account
  bool frees_log = false;
  bool is_compacting = false;
};

/// The part of a disk that a replica's engine uses. See `engine_space`.
struct engine_usage {
  std::uint64_t objects = 0;  ///< 0 only without an engine that reports its space on this disk
  std::uint64_t files = 0;
  std::uint64_t unwritten = 0;
  std::uint64_t garbage = 0;
  std::uint64_t copy = 0;
  std::uint64_t copied = 0;
  bool is_compacting = false;

  /// Size after a full compaction.
  [[nodiscard]] std::uint64_t live() const noexcept { return excess_of(files + unwritten, garbage); }
};

/// Measurement of the disk with a replica's log. All sizes are in bytes.
struct disk_usage {
  /// Free space of a disk that does not report any.
  static constexpr std::uint64_t unlimited = std::uint64_t{1} << 60U;
  /// While a log has `spare` bytes, it is measured at least this often.
  static constexpr duration spare_interval = std::chrono::seconds{1};

  std::uint64_t log = 0;           ///< all that a restart needs
  std::uint64_t copy = 0;          ///< the last complete copy or checkpoint, within the log
  std::uint64_t free = unlimited;  ///< without the reserve
  std::uint64_t reserve = 0;       ///< allocated in advance, for the log to use when nothing is free
  bool is_blocked = false;         ///< the engine waits for space, or the log does and has used up its reserve
  /// All thresholds are multiples of this. Simulated disks use less, so that few writes reach them.
  std::uint64_t unit = std::uint64_t{1} << 20U;
  std::uint64_t freeing = 0;  ///< at most this part of `free` is in files that are still being removed
  /// When the system reported the free space. Nothing if it applies only to this log.
  std::optional<time_point> taken_at{};
  engine_usage engine{};
  other_claims others{};
  bool has_priority = false;  ///< its writes may use the room that the others keep
  std::uint64_t spare = 0;    ///< in a recycled file, for the log to overwrite; part of neither `log` nor `free`

  /// Whether the log's length alone calls for a copy.
  [[nodiscard]] bool is_log_long() const noexcept { return log > copy + copy / 4 + 64 * unit; }

  /// Returns the space that stays free for erasures and sessions, if the accounts use this much.
  [[nodiscard]] std::uint64_t margin_with(std::uint64_t used) const noexcept { return disk_margin(free + used, unit); }

  /// Returns the size that the reserve should have. It must hold the writes in flight and the erasures that follow.
  /// It changes in large steps, and so only seldom.
  [[nodiscard]] std::uint64_t reserve_wanted() const noexcept {
    const std::uint64_t for_log = unit + std::min(log, 3 * unit) + log / 16;
    return std::bit_floor(std::min({for_log, (log + free + reserve) / 8, 256 * unit}));
  }
};

}  // namespace artillery::replication
