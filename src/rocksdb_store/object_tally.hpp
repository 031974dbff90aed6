#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "artillery/bytes.hpp"
#include "base/codec/cursor.hpp"

namespace artillery {

/// Counts the objects of a database, and those that are replaced. RocksDB knows the size of an erased object only when
/// it compacts. All sizes are uncompressed.
struct object_tally {
  /// Bytes that a table needs for an object, beside key and value.
  static constexpr std::uint64_t row_overhead = 40;

  std::uint64_t objects = 0;
  std::uint64_t payload = 0;   ///< of their keys and values
  std::uint64_t replaced = 0;  ///< rows that were erased or overwritten since the last full compaction

  void add(std::uint64_t size) noexcept {
    ++objects;
    payload += size;
  }
  void remove(std::uint64_t size) noexcept {
    objects -= std::min<std::uint64_t>(objects, 1);
    payload -= std::min(payload, size);
    replaced += size + row_overhead;
  }

  [[nodiscard]] std::uint64_t live() const noexcept { return payload + objects * row_overhead; }
  /// Returns how much of this size a full compaction may free. Automatic compactions may have freed it already.
  [[nodiscard]] std::uint64_t garbage_in(std::uint64_t size) const noexcept {
    constexpr std::uint64_t steps = 1024;
    return replaced == 0 ? 0 : size * (replaced * steps / (replaced + live())) / steps;
  }

  [[nodiscard]] std::vector<std::byte> encode() const {
    std::vector<std::byte> value;
    detail::writer{value}.put(objects).put(payload).put(replaced);
    return value;
  }
  /// Returns nothing for the empty value of releases up to 0.3.
  [[nodiscard]] static std::optional<object_tally> decode(bytes_view value) noexcept {
    detail::reader in{value};
    const object_tally found{in.take<std::uint64_t>(), in.take<std::uint64_t>(), in.take<std::uint64_t>()};
    return in.failed() ? std::nullopt : std::optional{found};
  }
};

}  // namespace artillery
