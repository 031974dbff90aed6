#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/replication/key_range.hpp"
#include "replication/memory_record.hpp"

namespace artillery::replication::memory {

/// Records with neighbouring keys. A record keeps its slot while others come and go.
struct leaf {
  static constexpr std::size_t capacity = 64;

  leaf() noexcept {
    for (std::size_t i = 0; i < capacity; ++i) order[i] = static_cast<std::uint8_t>(i);
  }
  [[nodiscard]] record* at(std::size_t rank) const noexcept { return slots[order[rank]]; }

  std::size_t count = 0;
  std::array<std::uint8_t, capacity> order;  // the used slots in the order of their keys, then the free ones
  std::array<record*, capacity> slots{};
};

/// The newest records of a `memory_store` in the order of their keys. It holds no copy of the keys, except one for each
/// leaf. A record knows its slot, so a new version of an object takes its place with one store to memory. Only the
/// thread that writes uses this class.
class sorted_records {
public:
  struct place {
    leaf* in = nullptr;
    std::size_t rank = 0;
  };

  sorted_records() { leaves_[{}]; }
  sorted_records(const sorted_records&) = delete;
  sorted_records& operator=(const sorted_records&) = delete;

  /// Makes room for a key that is not here. The place is valid until the next change.
  [[nodiscard]] place place_for(std::string_view key);
  static void insert(const place& at, record& added) noexcept;
  static void replace(const record& before, record& after) noexcept {
    after.sorted_in = before.sorted_in;
    after.slot = before.slot;
    after.sorted_in->slots[after.slot] = &after;
  }
  void erase(const record& gone) noexcept;
  void clear() noexcept;

  /// Returns the first records of the range in this order.
  [[nodiscard]] std::vector<const record*> first(const key_range& range, key_order order, std::size_t count_max) const;

private:
  /// By the lowest key that belongs into each. The first leaf has the empty key, and always exists.
  std::map<std::string, leaf, std::less<>> leaves_;
};

}  // namespace artillery::replication::memory
