#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "artillery/membership/member_map.hpp"
#include "base/codec/cursor.hpp"

namespace artillery::membership {

inline constexpr std::uint8_t messages_version_with_expiry = 4;  ///< also with receipts and refusals of maps
inline constexpr time_point no_expiry = time_point::max();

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
  std::uint64_t untimed = 0;     ///< number of newest versions whose expiries may be missing or too late (M10)
  std::uint64_t since_boot = 0;  ///< number of newest versions that are known to be of this boot (M8); not in offers

  /// Returns the version up to which the expiries are known.
  [[nodiscard]] std::uint64_t timed() const noexcept { return stamp.version - untimed; }
};

struct map_entry {
  bytes key;
  std::optional<bytes> value;  ///< none: a tombstone
  std::uint64_t version = 0;   ///< of the last write that changed it
  /// By this node's clock. In a message or a file, the clock's epoch stands for the time of writing.
  time_point expiry = no_expiry;

  [[nodiscard]] bool expires() const noexcept { return expiry != no_expiry; }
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
  // Only between members of `messages_version_with_expiry`:
  bool has_expiries = false;  ///< if false, `untimed`, `since_boot` and `expiry` are not sent
  bool is_receipt = false;    ///< no turn: it only confirms that a long frame is arriving
  std::uint64_t refused = 0;  ///< generation of the receiver's map that went back (M8); 0: none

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
inline constexpr std::size_t map_head_size_max = 56;
inline constexpr std::size_t map_delta_overhead_max = map_head_size_max + 42;
inline constexpr std::size_t map_entry_overhead_max = 20;
inline constexpr std::size_t map_frame_size_max =
    2 * map_turn_size + map_size_max + map_tombstones_limit * map_key_size_max +
    (map_keys_max + map_tombstones_limit) * map_entry_overhead_max + map_offers_max * map_head_size_max;
[[nodiscard]] std::size_t encoded_size_max(const map_entry& entry) noexcept;
[[nodiscard]] std::size_t encoded_size_max(const map_delta& delta) noexcept;

void shift_expiries(map_delta& delta, duration by) noexcept;

// The functions that read let `in` fail if the bytes are malformed.
void put_map_delta(detail::writer& out, const map_delta& delta);
[[nodiscard]] map_delta take_map_delta(detail::reader& in);
void put_map_expiries(detail::writer& out, const map_delta& delta);
void take_map_expiries(detail::reader& in, map_delta& into) noexcept;
void put_map_message(detail::writer& out, const map_message& message);
[[nodiscard]] map_message take_map_message(detail::reader& in);

}  // namespace artillery::membership
