#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/replication/key_range.hpp"
#include "replication/store/memory_record.hpp"

namespace artillery::replication::memory {

/// The order of keys. For short keys, a call of `memcmp` costs more than the comparison.
struct key_less {
  using is_transparent = void;

  bool operator()(std::string_view a, std::string_view b) const noexcept {
    const std::size_t shared = std::min(a.size(), b.size());
    std::size_t at = 0;
    for (; at + sizeof(std::uint64_t) <= shared; at += sizeof(std::uint64_t)) {
      if (word_at(a, at) != word_at(b, at)) return word_at(a, at) < word_at(b, at);
    }
    for (; at < shared; ++at) {
      if (a[at] != b[at]) return static_cast<unsigned char>(a[at]) < static_cast<unsigned char>(b[at]);
    }
    return a.size() < b.size();
  }

private:
  /// The first byte is the highest.
  static std::uint64_t word_at(std::string_view text, std::size_t at) noexcept {
    std::uint64_t word = 0;
    std::memcpy(&word, text.data() + at, sizeof word);
    return std::endian::native == std::endian::little ? __builtin_bswap64(word) : word;
  }
};

/// Records with neighbouring keys. A record keeps its slot while others come and go.
struct leaf {
  static constexpr std::size_t capacity = 64;

  leaf() noexcept {
    for (std::size_t i = 0; i < capacity; ++i) order[i] = static_cast<std::uint8_t>(i);
  }
  [[nodiscard]] record* at(std::size_t rank) const noexcept { return slots[order[rank]]; }

  std::string end;  // lowest key that belongs into the next leaf; empty: there is none
  std::size_t count = 0;
  std::array<std::uint8_t, capacity> order;  // the used slots in the order of their keys, then the free ones
  std::array<record*, capacity> slots{};
};

/// The newest records of a `memory_store` in the order of their keys. It holds no copy of the keys, except two for each
/// leaf. A record knows its slot, so a new version of an object takes its place with one store to memory. Only the
/// thread that writes uses this class.
class sorted_records {
public:
  struct place {
    leaf* in = nullptr;
    std::size_t rank = 0;
  };

  sorted_records() { hints_.fill(leaves_.try_emplace({}).first); }
  sorted_records(const sorted_records&) = delete;
  sorted_records& operator=(const sorted_records&) = delete;

  /// Makes room for a key that is not here. The place is valid until the next change.
  [[nodiscard]] place place_for(std::string_view key);
  /// Loads the leaf that a new key probably belongs into.
  void prefetch_leaf(std::string_view key) const noexcept;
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
  using leaf_map = std::map<std::string, leaf, key_less>;

  [[nodiscard]] std::size_t hint_for(std::string_view key) const noexcept;
  [[nodiscard]] leaf_map::iterator leaf_for_new(std::string_view key) noexcept;

  /// By the lowest key that belongs into each. The first leaf has the empty key, and always exists.
  leaf_map leaves_;
  /// The leaf of the last new key, by a hash of all but its last bytes. Many applications write several sequences of
  /// keys that end with a counter or a time. A wrong hint costs only its check.
  std::array<leaf_map::iterator, 512> hints_;
};

}  // namespace artillery::replication::memory
