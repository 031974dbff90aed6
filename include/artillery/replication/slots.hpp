#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

/// @file
/// Which of many chains holds a key: see docs/operating/sharding.md.

namespace artillery::replication {

inline constexpr std::size_t slot_count = 16'384;  ///< number of slots among which all keys are divided
inline constexpr std::size_t chains_max = 1024;    ///< most chains in one cluster
/// Number of the chain that holds the views of the others. It has no slots.
inline constexpr std::uint64_t root_chain = 65'536;

/// Returns the tag of a key: the text in its first `{…}`. Empty if it has none.
[[nodiscard]] constexpr std::string_view tag_of_key(std::string_view key) noexcept {
  const std::size_t open = key.find('{');
  const std::size_t close = key.find('}', open);
  return close == std::string_view::npos ? std::string_view{} : key.substr(open + 1, close - open - 1);
}

/// Returns the slot of a key, as in Redis Cluster: from the CRC-16 of its tag, or else of the whole key.
[[nodiscard]] constexpr std::size_t slot_of_key(std::string_view key) noexcept {
  const std::string_view tag = tag_of_key(key);
  unsigned crc = 0;
  for (const char each : tag.empty() ? key : tag) {
    // Eight steps of the division by x^16 + x^12 + x^5 + 1.
    unsigned high = (crc >> 8U) ^ static_cast<unsigned char>(each);
    high ^= high >> 4U;
    crc = ((crc << 8U) ^ (high << 12U) ^ (high << 5U) ^ high) & 0xffffU;
  }
  return crc % slot_count;
}

/// The keys of one among `count` chains. `index` begins at 0.
struct chain_share {
  std::size_t index = 0;  ///< from 0 to `count` - 1
  std::size_t count = 1;  ///< from 1 to `chains_max`

  /// Returns the share that holds `key` if there are `chains` chains. Each has a contiguous range of slots.
  [[nodiscard]] static constexpr chain_share of_key(std::string_view key, std::size_t chains) noexcept {
    return {slot_of_key(key) * chains / slot_count, chains};
  }
  /// The reverse of `number`. Returns nothing for any other number, such as `root_chain`.
  [[nodiscard]] static constexpr std::optional<chain_share> of_number(std::uint64_t chain) noexcept {
    const std::uint64_t chains = chain / root_chain + 1;
    const std::uint64_t place = chain % root_chain;
    if (chains > chains_max || place == 0 || place > chains) return std::nullopt;
    return chain_share{static_cast<std::size_t>(place - 1), static_cast<std::size_t>(chains)};
  }

  /// Returns the number that views, handshakes, logs and backups contain. The only chain has the number 1.
  [[nodiscard]] constexpr std::uint64_t number() const noexcept { return (count - 1) * root_chain + index + 1; }
  /// Returns true if the slot of `key` belongs to this share.
  [[nodiscard]] constexpr bool holds(std::string_view key) const noexcept {
    return count == 1 || of_key(key, count).index == index;
  }

  friend constexpr bool operator==(const chain_share&, const chain_share&) noexcept = default;
};

}  // namespace artillery::replication
