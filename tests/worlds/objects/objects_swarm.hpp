#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "worlds/views/view_swarm.hpp"

namespace artillery::sim {

/// What the users do in one seed's run with transactions, scans, expiry and watches.
struct objects_mix {
  static constexpr std::size_t watches_max = 3;
  static constexpr duration session_time_min = std::chrono::milliseconds{100};  ///< that a chain accepts

  std::size_t watches = 1;
  duration lifetime_max{};  ///< of objects and sessions; 0: all objects are endless
  bool has_sessions = false;
  bool has_uploads = false;
  /// The watches follow all keys from the beginning of the log, and must never find their changes compacted.
  bool watches_keep_up = false;
  bool has_full_disks = false;
};

struct objects_swarm {
  view_swarm views;
  objects_mix mix;
};

/// Draws a run with view changes, and adapts it to these users.
[[nodiscard]] objects_swarm draw_objects_swarm(std::uint64_t seed, const run_options& options);

/// Returns a run whose only faults are `failovers` crashes: of the head, the middle and the tail in turn.
[[nodiscard]] objects_swarm failover_swarm(std::uint64_t seed, std::uint32_t failovers, bool has_disks);

}  // namespace artillery::sim
