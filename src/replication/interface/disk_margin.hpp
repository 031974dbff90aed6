#pragma once

#include <algorithm>
#include <cstdint>

namespace artillery::replication {

/// Returns the space that stays free for erasures and sessions on a disk of this size. `unit`: see `disk_usage`.
[[nodiscard]] constexpr std::uint64_t disk_margin(std::uint64_t size, std::uint64_t unit) noexcept {
  return std::clamp(size / 16, unit, 64 * unit);
}

}  // namespace artillery::replication
