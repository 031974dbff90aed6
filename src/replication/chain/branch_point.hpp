#pragma once

#include <cstddef>
#include <cstdint>

#include "artillery/replication/types.hpp"

namespace artillery::replication {

/// A point at which the chain continued with the log of one replica. Records that this log lacked are not in the chain.
/// A replica without an authority also adds a point when it starts. That begins a new history only if it has no data.
struct branch_point {
  std::uint64_t epoch = 0;      ///< first epoch of the branch
  version base;                 ///< newest record of that log
  bool is_new_history = false;  ///< a founding, a force, a restore or an operator's restart, and not rule R14
  /// Tells apart two branches with one epoch, which exist only after votes were rolled back. It is a reading of the
  /// replica's clock, and is never used as a time. 0 if several replicas add the point.
  std::uint64_t stamp = 0;

  friend bool operator==(const branch_point&, const branch_point&) noexcept = default;
};

/// Maximum number of branch points that a replica keeps.
inline constexpr std::size_t branch_points_max = 256;

}  // namespace artillery::replication
