#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

// In a gRPC stream, each message follows a compression flag and a 32-bit big-endian length.

namespace tool::bench {

[[nodiscard]] inline std::string frame_grpc_message(std::string message) {
  const auto byte = [size = message.size()](unsigned shift) { return static_cast<char>(size >> shift); };
  message.insert(message.begin(), {'\0', byte(24), byte(16), byte(8), byte(0)});
  return message;
}

/// Removes the first message from `input`. Returns nothing if it is incomplete or compressed.
[[nodiscard]] inline std::optional<std::string_view> take_grpc_message(std::string_view& input) noexcept {
  constexpr std::size_t prefix_size = 5;
  if (input.size() < prefix_size || input.front() != '\0') return std::nullopt;
  std::size_t size = 0;
  for (const char each : input.substr(1, 4)) size = size << 8U | static_cast<unsigned char>(each);
  if (input.size() - prefix_size < size) return std::nullopt;
  const std::string_view message = input.substr(prefix_size, size);
  input.remove_prefix(prefix_size + size);
  return message;
}

}  // namespace tool::bench
