#pragma once

#include <cstddef>
#include <random>
#include <string>
#include <string_view>
#include <utility>

namespace bench {

/// The values repeat at this distance, which exceeds the blocks that stores and file systems compress. It is a prime,
/// so that values of one size begin at every offset in turn.
inline constexpr std::size_t value_period = 1'048'573;

/// Returns a block of random bytes in which values of this size can begin at any `next_value_offset`.
[[nodiscard]] inline std::string value_block(std::size_t value_size) {
  std::mt19937 random{1};
  std::string block(value_period + value_size, '\0');
  for (char& each : block) each = static_cast<char>(random());
  return block;
}

/// Continues where this thread's last value ended.
[[nodiscard]] inline std::size_t next_value_offset(std::size_t value_size) noexcept {
  thread_local std::size_t offset = 0;
  return std::exchange(offset, (offset + value_size) % value_period);
}

/// Returns a value that does not compress, alone or with its neighbours. It is valid until this thread's next call.
[[nodiscard]] inline std::string_view random_value(std::size_t size) {
  thread_local std::string block;
  if (block.size() < value_period + size) block = value_block(2 * size);
  return std::string_view{block}.substr(next_value_offset(size), size);
}

}  // namespace bench
