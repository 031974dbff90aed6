#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "base/text_hash.hpp"
#include "replication/store/memory_record.hpp"

// A shard of a `memory_store`: a hash table of groups. A group is one cache line: seven pointers to records, and a
// one-byte tag for each.

namespace artillery::replication::memory {

inline constexpr std::size_t group_slots = 7;

constexpr std::uint64_t in_each_slot(std::uint64_t byte) noexcept {
  return byte * 0x0001010101010101ULL;
}
inline std::uint64_t tag_of(std::uint64_t hash) noexcept {
  return 0x80U | ((hash >> 48U) & 0x7fU);
}
inline std::size_t first_slot(std::uint64_t hits) noexcept {
  return static_cast<std::size_t>(std::countr_zero(hits)) / 8;
}

struct alignas(cache_line) group {
  // Bytes 0 … 6: tags of the slots. A free slot has 0, all others have the high bit set. Byte 7: number of objects that
  // passed this group because it was full. At 255 it stays there for ever. A search ends at a group that no object has
  // passed.
  std::uint64_t tags = 0;
  std::array<bytes_buffer, group_slots> slots;

  /// Returns the high bits of the slots whose tag may be `tag`: all that have it, and seldom one more.
  [[nodiscard]] std::uint64_t candidates(std::uint64_t tag) const noexcept {
    const std::uint64_t difference = tags ^ in_each_slot(tag);
    return (difference - in_each_slot(0x01)) & ~difference & in_each_slot(0x80);
  }
  [[nodiscard]] std::uint64_t vacancies() const noexcept { return ~tags & in_each_slot(0x80); }
  [[nodiscard]] std::uint64_t passed_by() const noexcept { return tags >> 56U; }
  void count_passing() noexcept {
    if (passed_by() != 255) tags += std::uint64_t{1} << 56U;
  }
  void uncount_passing() noexcept {
    if (passed_by() != 255) tags -= std::uint64_t{1} << 56U;
  }
  [[gnu::always_inline]] void prefetch_records() const noexcept {
    for (std::uint64_t taken = tags & in_each_slot(0x80); taken != 0; taken &= taken - 1)
      __builtin_prefetch(slots[first_slot(taken)].data());
  }
  void occupy(std::size_t slot, std::uint64_t tag, bytes_buffer block) noexcept {
    tags |= tag << (slot * 8);
    slots[slot] = std::move(block);
  }
  bytes_buffer vacate(std::size_t slot) noexcept {
    tags &= ~(std::uint64_t{0xff} << (slot * 8));
    return std::move(slots[slot]);
  }
};
static_assert(sizeof(group) == cache_line);

/// Where an object is in the table, if it is there.
struct place {
  group* in = nullptr;
  std::size_t slot = 0;

  explicit operator bool() const noexcept { return in != nullptr; }
  [[nodiscard]] bytes_buffer& block() const noexcept { return in->slots[slot]; }
};

/// One part of the table. All functions but `prefetch_group` need its locks, except that the writer may read without.
class shard {
public:
  shard() : groups_{new group[1]} {}
  shard(const shard&) = delete;
  shard& operator=(const shard&) = delete;
  ~shard() {
    group* groups = groups_.load(std::memory_order_relaxed);
    for (std::size_t i = 0; i <= mask_.load(std::memory_order_relaxed); ++i) {
      at(i + 2).prefetch_records();
      for (bytes_buffer& block : groups[i].slots) drop(std::move(block));
      groups[i].tags = 0;  // the last prefetches wrap around
    }
    delete[] groups;
  }

  /// All shards hold about equally many objects. With different phases they resize at different times, so that the
  /// pauses do not add up.
  void set_phase(std::uint8_t phase) noexcept { phase_ = phase; }

  /// Needs no lock: it only uses an address, and an outdated one does no harm.
  void prefetch_group(std::uint64_t hash) const noexcept {
    __builtin_prefetch(groups_.load(std::memory_order_relaxed) + (hash & mask_.load(std::memory_order_relaxed)));
  }

  /// Returns the record that probably has this hash, or null.
  [[gnu::always_inline]] const bytes_buffer* prefetch_record(std::uint64_t hash) const noexcept {
    const group& home = at(hash);
    const std::uint64_t hits = home.candidates(tag_of(hash));
    if (hits == 0) return nullptr;
    prefetch_block(home.slots[first_slot(hits)]);
    return &home.slots[first_slot(hits)];
  }

  [[nodiscard]] place find(std::uint64_t hash, std::string_view key) const noexcept {
    const std::uint64_t tag = tag_of(hash);
    const std::uint64_t mask = mask_.load(std::memory_order_relaxed);
    for (std::uint64_t home = hash; home - hash <= mask; ++home) {
      group& here = at(home);
      for (std::uint64_t hits = here.candidates(tag); hits != 0; hits &= hits - 1) {
        const std::size_t slot = first_slot(hits);
        if (key_of(here.slots[slot]) == key) return {&here, slot};
      }
      if (here.passed_by() == 0) break;
    }
    return {};
  }

  /// Inserts an object that is not in the table. `hash_of` is needed to move the others when the table grows.
  void insert(std::uint64_t hash, bytes_buffer block, const detail::text_hash& hash_of) {
    if (objects_ >= group_count() * (group_slots - 1) - skew()) resize(2 * group_count(), hash_of);
    put(hash, std::move(block));
    ++objects_;
  }

  [[nodiscard]] bytes_buffer erase(std::uint64_t hash, const place& from) noexcept {
    for (std::uint64_t home = hash; &at(home) != from.in; ++home) at(home).uncount_passing();
    --objects_;
    return from.in->vacate(from.slot);
  }

  /// Whether only an eighth to a quarter of the room is used. Small tables never count, since they would change too
  /// often.
  [[nodiscard]] bool is_sparse() const noexcept {
    return group_count() > groups_kept && 4 * objects_ <= group_count() * (group_slots - 1) - 3 * skew();
  }
  /// Makes a sparse table smaller.
  void shrink(const detail::text_hash& hash_of) {
    resize(std::max(groups_kept, std::bit_ceil(2 * objects_ / (group_slots - 1))), hash_of);
  }

  template <class Visit>
  void for_each(Visit visit) {
    group* groups = groups_.load(std::memory_order_relaxed);
    for (std::size_t i = 0; i <= mask_.load(std::memory_order_relaxed); ++i) {
      for (bytes_buffer& block : groups[i].slots) {
        if (block.capacity() != 0) visit(block);
      }
    }
  }

  /// Exchanges the objects. The phases stay.
  void swap(shard& other) noexcept {
    groups_ = other.groups_.exchange(groups_);
    mask_ = other.mask_.exchange(mask_);
    std::swap(objects_, other.objects_);
  }

private:
  static constexpr std::size_t groups_kept = 8;

  [[nodiscard]] std::size_t group_count() const noexcept { return mask_.load(std::memory_order_relaxed) + 1; }
  [[nodiscard]] std::size_t skew() const noexcept { return group_count() * phase_ / 256; }
  [[nodiscard]] group& at(std::uint64_t hash) const noexcept {
    return groups_.load(std::memory_order_relaxed)[hash & mask_.load(std::memory_order_relaxed)];
  }

  void put(std::uint64_t hash, bytes_buffer block) noexcept {
    std::uint64_t home = hash;
    while (at(home).vacancies() == 0) at(home++).count_passing();
    group& here = at(home);
    here.occupy(first_slot(here.vacancies()), tag_of(hash), std::move(block));
  }

  void resize(std::size_t wanted, const detail::text_hash& hash_of) {
    const std::uint64_t groups = group_count();
    group* const old = groups_.exchange(new group[wanted], std::memory_order_relaxed);
    mask_.store(wanted - 1, std::memory_order_relaxed);
    for (std::uint64_t i = 0; i < groups; ++i) {
      old[std::min(i + 3, groups - 1)].prefetch_records();  // all keys are read, and most of them are in no cache
      for (bytes_buffer& block : old[i].slots) {
        if (block.capacity() == 0) continue;
        const std::uint64_t hash = hash_of(key_of(block));
        put(hash, std::move(block));
      }
    }
    delete[] old;
  }

  std::atomic<std::uint64_t> mask_{0};  // groups - 1
  std::atomic<group*> groups_;          // owned; atomic only because of `prefetch_group`
  std::size_t objects_ = 0;
  std::uint8_t phase_ = 0;
};

}  // namespace artillery::replication::memory
