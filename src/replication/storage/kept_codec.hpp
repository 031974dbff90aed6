#pragma once

#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "artillery/bytes.hpp"
#include "base/codec/cursor.hpp"
#include "replication/chain/durability.hpp"

// The items of a replica's log as bytes (docs/internals/storage-format.md).

namespace artillery::replication {

/// Encoded items. Large values are not copied: they belong between the other bytes.
struct encoded_items {
  struct large_value {
    std::size_t after;  // bytes of `text` that come before it
    bytes value;
  };

  std::vector<std::byte> text;
  std::vector<large_value> large;
  std::size_t large_size = 0;

  [[nodiscard]] std::size_t size() const noexcept { return text.size() + large_size; }
};

/// Values from this size on are not copied.
inline constexpr std::size_t large_value_min = std::size_t{16} << 10U;

/// Appends an item. Objects in a part must have a value.
void encode(encoded_items& out, const kept_item& what);

/// Reads items.
class kept_reader {
public:
  /// Keys and values get memory of their own.
  explicit kept_reader(bytes_view items) noexcept : in_{items} {}
  /// Keys and small values are slices of `buffer`, in which `items` lie.
  kept_reader(bytes_view items, bytes buffer) noexcept : in_{items}, buffer_{std::move(buffer)} {}

  /// Returns the next item. A `kept_part` with many objects comes in several pieces: memory is used again for each, so
  /// that reading is faster. Returns nothing at the end, and if the bytes are not an item.
  [[nodiscard]] std::optional<kept_item> next();
  /// Whether all bytes were read, and none was wrong.
  [[nodiscard]] bool complete() const noexcept { return in_.complete() && objects_left_ == 0; }
  [[nodiscard]] std::size_t left() const noexcept { return in_.left(); }

private:
  [[nodiscard]] bytes take_bytes(std::size_t size_max);
  [[nodiscard]] bytes take_key();
  void take_effect(object_effect& into);
  void take_record(record& into);
  void take_objects(kept_part& into);
  [[nodiscard]] kept_part begin_part();
  [[nodiscard]] kept_item take_item();

  detail::reader in_;
  bytes buffer_;
  std::size_t objects_left_ = 0;  // of the part in progress
};

}  // namespace artillery::replication
