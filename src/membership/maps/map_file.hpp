#pragma once

#include <cstddef>
#include <cstdint>
#include <system_error>
#include <vector>

#include "membership/maps/versioned_map.hpp"

// The contents of `config::map_file`. docs/internals/storage-format.md has the layout.

namespace artillery::membership {

inline constexpr std::size_t map_file_size_max = map_frame_size_max;

/// One instant on both clocks of this host. Only the wall clock measures the time across a reboot.
struct map_file_time {
  time_point now{};
  std::uint64_t wall_ms = 0;  ///< since 1970
};

/// Uses format 1 unless a key expires.
[[nodiscard]] std::vector<std::byte> encode_map_file(const versioned_map& map, const map_file_time& time);
/// Fails with `errc::damaged_data` or `errc::newer_format`, and then leaves `into` unchanged.
[[nodiscard]] std::error_code decode_map_file(bytes_view file, const map_file_time& time, versioned_map& into);

}  // namespace artillery::membership
