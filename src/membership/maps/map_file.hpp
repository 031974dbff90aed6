#pragma once

#include <cstddef>
#include <system_error>
#include <vector>

#include "membership/maps/versioned_map.hpp"

// The contents of `config::map_file`. docs/internals/storage-format.md has the layout.

namespace artillery::membership {

inline constexpr std::size_t map_file_size_max = map_frame_size_max;

[[nodiscard]] std::vector<std::byte> encode_map_file(const versioned_map& map);
/// Fails with `errc::damaged_data` or `errc::newer_format`, and then leaves `into` unchanged.
[[nodiscard]] std::error_code decode_map_file(bytes_view file, versioned_map& into);

}  // namespace artillery::membership
