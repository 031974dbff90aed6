#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/membership/types.hpp"
#include "artillery/node_id.hpp"

namespace artillery::membership {

// Limits of one member's map. They are part of the protocol.
inline constexpr std::size_t map_key_size_max = 256;                        ///< longest key of a map, in bytes
inline constexpr std::size_t map_value_size_max = std::size_t{256} << 10U;  ///< largest value of a map, in bytes
inline constexpr std::size_t map_size_max = std::size_t{2} << 20U;          ///< all keys and values, in bytes
inline constexpr std::size_t map_keys_max = 32'768;                         ///< most keys in one map

inline constexpr duration map_ttl_min = std::chrono::milliseconds{1};  ///< shortest time to live of a key
inline constexpr duration map_ttl_max = std::chrono::hours{365 * 24};  ///< longest time to live of a key

/// Returns an error text with the value and the valid range, or an empty text if `ttl` is valid.
[[nodiscard]] std::string validate_map_ttl(duration ttl);

/// Sets or erases one key. Keys and values are any bytes. A key is not empty.
struct map_change {
  std::string key;               ///< 1 to `map_key_size_max` bytes
  std::optional<bytes> value{};  ///< none: the key is erased

  friend bool operator==(const map_change&, const map_change&) = default;
};

/// Whether a copy follows the map of its owner.
enum class map_status : std::uint8_t {
  complete,    ///< it has the newest version that has reached this node
  incomplete,  ///< a newer version does not fit into `config::maps_bytes_max`; this one is older, or empty
  forgotten    ///< this node has dropped the map, usually since its owner is no longer listed; the copy is empty
};

/// Returns the name of an enumerator.
[[nodiscard]] std::string_view to_string(map_status status) noexcept;

class versioned_map;

/// Snapshot of one member's map, as it was after one of the owner's writes, without the keys that had expired
/// when it was taken. Copies share their memory, and may be read on any thread.
struct member_map {
  node_id owner{};     ///< the only member that writes this map
  std::string name{};  ///< of the owner
  /// State of the process that wrote this map. After a restart, it is `failed` until the next process's map arrives.
  member_state state = member_state::alive;
  map_status status = map_status::complete;        ///< check it before you rely on an absent key
  std::shared_ptr<const versioned_map> content{};  ///< opaque; may be null

  /// Changes when the owner starts without its earlier map, or with an outdated file. It is 0 if there is no content.
  [[nodiscard]] std::uint64_t generation() const noexcept;
  /// Returns the number of changes that the owner has made. A key can expire without a new version.
  [[nodiscard]] std::uint64_t version() const noexcept;
  /// Returns the number of keys. Erased ones do not count.
  [[nodiscard]] std::size_t keys() const noexcept;
  /// Returns the size of all keys and values, in bytes.
  [[nodiscard]] std::size_t size_bytes() const noexcept;

  /// Returns the value, which shares the map's memory, or `std::nullopt` if the key is absent.
  [[nodiscard]] std::optional<bytes> get(std::string_view key) const;
  /// Returns a copy of the keys that begin with `prefix`, with their values.
  [[nodiscard]] std::map<std::string, bytes> entries(std::string_view prefix = {}) const;
  /// Returns the changes that turn the keys with this prefix in `earlier` into those here, sorted by key.
  [[nodiscard]] std::vector<map_change> changes_since(const member_map& earlier, std::string_view prefix = {}) const;
};

/// What a `map_subscription` reports about one owner.
struct map_update {
  member_map map{};  ///< the whole map after the changes, also outside the prefix
  /// Differences to the last update of this owner, within the prefix and sorted by key. It may be empty.
  std::vector<map_change> changes{};
};

}  // namespace artillery::membership
