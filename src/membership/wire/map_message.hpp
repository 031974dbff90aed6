#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "artillery/membership/member_map.hpp"
#include "base/codec/cursor.hpp"

namespace artillery::membership {

/// Orders the copies of one member's map.
struct map_stamp {
  std::uint64_t boot = 0;  ///< of the process that published it
  std::uint64_t version = 0;

  friend constexpr auto operator<=>(const map_stamp&, const map_stamp&) noexcept = default;
};

/// Describes a copy.
struct map_head {
  std::uint64_t owner = 0;  ///< its short name
  map_stamp stamp{};
  std::uint64_t generation = 0;  ///< boot of the process that began the map
  std::uint64_t weight = 0;      ///< memory that it needs without tombstones, in bytes
  std::uint64_t absent_ms = 0;   ///< time since the owner failed or left; only in offers and deltas of a message
};

struct map_entry {
  bytes key;
  std::optional<bytes> value;  ///< none: a tombstone
  std::uint64_t version = 0;   ///< of the last write that changed it
};

/// All entries of a copy above the version `from`, sorted by key. With 0, that is the whole copy.
struct map_delta {
  map_head head{};
  std::uint64_t from = 0;
  std::uint64_t collected = 0;  ///< tombstones up to this version are gone
  std::uint64_t checksum = 0;   ///< of the whole copy, without tombstones
  std::vector<map_entry> entries{};
};

/// Gossip about maps as a datagram, or one turn of an exchange as a frame.
struct map_message {
  std::uint64_t sender = 0;           ///< its short name
  std::vector<std::uint32_t> sums{};  ///< none, or one for each bucket of owners; asks for offers
  std::vector<map_head> offers{};     ///< the sender has these copies
  std::vector<map_head> requests{};   ///< the sender has only these, and asks for newer ones
  std::vector<map_delta> deltas{};

  [[nodiscard]] bool empty() const noexcept {
    return sums.empty() && offers.empty() && requests.empty() && deltas.empty();
  }
};

inline constexpr std::size_t map_tombstones_limit = 4'096;
inline constexpr std::size_t map_offers_max = 16'384;
inline constexpr std::size_t map_requests_max = 256;
/// A frame takes no further delta above this size.
inline constexpr std::size_t map_turn_size = std::size_t{256} << 10U;

// Most bytes on the wire.
inline constexpr std::size_t map_message_overhead_max = 16;
inline constexpr std::size_t map_head_size_max = 46;
inline constexpr std::size_t map_delta_overhead_max = map_head_size_max + 32;
inline constexpr std::size_t map_entry_overhead_max = 15;
inline constexpr std::size_t map_frame_size_max =
    2 * map_turn_size + map_size_max + map_tombstones_limit * map_key_size_max +
    (map_keys_max + map_tombstones_limit) * map_entry_overhead_max + map_offers_max * map_head_size_max;
[[nodiscard]] std::size_t encoded_size_max(const map_entry& entry) noexcept;
[[nodiscard]] std::size_t encoded_size_max(const map_delta& delta) noexcept;

// The functions that read let `in` fail if the bytes are malformed.
void put_map_delta(detail::writer& out, const map_delta& delta);
[[nodiscard]] map_delta take_map_delta(detail::reader& in);
void put_map_message(detail::writer& out, const map_message& message);
[[nodiscard]] map_message take_map_message(detail::reader& in);

}  // namespace artillery::membership
