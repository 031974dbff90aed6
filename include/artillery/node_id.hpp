#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace artillery {

/// Identifies a node by 128 random bits. An id whose bits are all zero means "no node".
struct node_id {
  std::uint64_t high = 0;  ///< the first 16 digits of `to_string`
  std::uint64_t low = 0;   ///< the last 16 digits

  /// Returns true for the id that means "no node", which is the default.
  [[nodiscard]] constexpr bool is_none() const noexcept { return high == 0 && low == 0; }
  /// Deprecated name of `is_none`.
  [[nodiscard]] constexpr bool none() const noexcept { return is_none(); }

  friend constexpr bool operator==(const node_id&, const node_id&) noexcept = default;
  friend constexpr std::strong_ordering operator<=>(const node_id&, const node_id&) noexcept = default;
};

/// Returns the id as 32 lower-case hexadecimal digits.
[[nodiscard]] std::string to_string(const node_id& id);

/// Returns the first eight hexadecimal digits of the id, for logs and displays.
[[nodiscard]] std::string to_short_string(const node_id& id);

/// Parses 32 hexadecimal digits, in upper or lower case. Returns `std::nullopt` for any other text.
[[nodiscard]] std::optional<node_id> parse_node_id(std::string_view text);

}  // namespace artillery
