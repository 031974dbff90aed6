#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <string_view>
#include <utility>

#include "base/text_hash.hpp"
#include "replication/store/memory_record.hpp"

// A shard of a `memory_store`: a hash table of groups. A group is one cache line: the newest records of twelve objects,
// and a one-byte tag for each.

namespace artillery::replication::memory {

/// Never 0, which marks a free entry.
inline std::uint8_t tag_of(std::uint64_t hash) noexcept {
  return std::max(static_cast<std::uint8_t>(hash >> 48U), std::uint8_t{1});
}

struct alignas(cache_line) group {
  static constexpr std::size_t capacity = 12;

  std::array<std::uint8_t, capacity> tags{};
  /// Number of objects that passed this group because it was full. A search ends at a group that none has passed.
  std::uint32_t passed_by = 0;
  std::array<slot_id, capacity> records{};

  /// Returns a bit for each entry with this tag. It compares eight and four tags at once.
  [[nodiscard]] std::uint64_t entries_with(std::uint8_t tag) const noexcept {
    return equal_bytes<std::uint64_t>(0, tag) >> 7U | std::uint64_t{equal_bytes<std::uint32_t>(8, tag)} >> 6U;
  }
  /// Returns the entry of the lowest bit in a result of `entries_with`.
  [[nodiscard]] static std::size_t first_of(std::uint64_t entries) noexcept {
    const auto bit = static_cast<std::size_t>(std::countr_zero(entries));
    return bit / 8 + bit % 8 * 8;
  }

private:
  /// Returns the high bit of each equal byte.
  template <class Word>
  [[nodiscard]] Word equal_bytes(std::size_t first, std::uint8_t tag) const noexcept {
    static_assert(std::endian::native == std::endian::little);
    constexpr Word ones = ~Word{0} / 0xffU;
    constexpr Word low_bits = ones * 0x7fU;
    Word difference = 0;
    std::memcpy(&difference, &tags[first], sizeof difference);
    difference ^= ones * tag;
    return ~(((difference & low_bits) + low_bits) | difference | low_bits);
  }
};
static_assert(sizeof(group) == cache_line);

/// Where an object is in the table, if it is there.
struct place {
  group* in = nullptr;
  std::size_t entry = 0;
  record newest{};

  explicit operator bool() const noexcept { return in != nullptr; }
  void set_newest(slot_id id) const noexcept { in->records[entry] = id; }
};

/// One part of the table. All functions but `prefetch_group` need its locks, except that the writer may read without.
class shard {
public:
  shard() : shard{1} {}
  explicit shard(std::size_t groups) : count_{groups}, groups_{new group[groups]} {}
  shard(const shard&) = delete;
  shard& operator=(const shard&) = delete;
  ~shard() { delete[] groups_.load(std::memory_order_relaxed); }

  /// Returns the number of groups for this many objects. The sizes are half apart, since doubling would leave too much
  /// unused. All shards hold about equally many objects. With different phases they resize at different times, so
  /// that the pauses do not add up, and the memory grows evenly.
  [[nodiscard]] static std::size_t groups_for(std::size_t objects, std::uint8_t phase) noexcept {
    constexpr std::size_t unit = 512;
    std::size_t size = unit + phase;
    while (room_in(size / unit) < objects) size += size / 2;
    return size / unit;
  }

  /// Needs no lock: it only uses an address, and an outdated one does no harm.
  [[gnu::always_inline]] void prefetch_group(std::uint64_t hash) const noexcept { __builtin_prefetch(home_of(hash)); }

  /// Returns the record that probably has this hash, or none.
  [[gnu::always_inline]] record prefetch_record(std::uint64_t hash, const record_heap& records) const noexcept {
    const group* const home = home_of(hash);
    const std::uint64_t hits = home->entries_with(tag_of(hash));
    if (hits == 0) {
      __builtin_prefetch(home + 1);
      return {};
    }
    const record likely = records.at(home->records[group::first_of(hits)]);
    records.prefetch(likely);
    return likely;
  }

  [[nodiscard, gnu::always_inline]] place find(std::uint64_t hash, std::string_view key,
                                               const record_heap& records) const noexcept {
    const std::uint8_t tag = tag_of(hash);
    group* here = home_of(hash);
    for (std::size_t left = all().size(); left > 0; --left, here = after(here)) {
      for (std::uint64_t hits = here->entries_with(tag); hits != 0; hits &= hits - 1) {
        const std::size_t entry = group::first_of(hits);
        const record candidate = records.at(here->records[entry]);
        records.prefetch(candidate);
        if (candidate.has_key(key)) return {here, entry, candidate};
      }
      if (here->passed_by == 0) break;
    }
    return {};
  }

  /// Inserts an object that is not in the table, which must not be full.
  void insert(std::uint64_t hash, slot_id id) noexcept {
    group* here = home_of(hash);
    for (; here->entries_with(0) == 0; here = after(here)) ++here->passed_by;
    const std::size_t entry = group::first_of(here->entries_with(0));
    here->tags[entry] = tag_of(hash);
    here->records[entry] = id;
    ++objects_;
  }

  void erase(std::uint64_t hash, const place& from) noexcept {
    for (group* here = home_of(hash); here != from.in; here = after(here)) --here->passed_by;
    from.in->tags[from.entry] = 0;
    --objects_;
  }

  [[nodiscard]] std::size_t size() const noexcept { return objects_; }
  [[nodiscard]] std::size_t groups() const noexcept { return all().size(); }
  [[nodiscard]] bool is_full() const noexcept { return objects_ >= room_in(all().size()); }
  /// Whether only a quarter of the room is used. Small tables never count, since they would change too often.
  [[nodiscard]] bool is_sparse() const noexcept {
    return all().size() > groups_kept && 4 * objects_ <= room_in(all().size());
  }

  /// Inserts all objects of another table.
  void insert_all(const shard& from, const record_heap& records, const detail::text_hash& hash_of) noexcept {
    from.for_each(records, [&](record each) { insert(hash_of(each.key()), each.id); });
  }

  /// Calls `visit` with the newest record of each object. Most of them are in no cache, so they are loaded ahead.
  template <class Visit>
  void for_each(const record_heap& records, Visit visit) const {
    const std::span<const group> table = all();
    for (std::size_t i = 0; i < table.size(); ++i) {
      const group& ahead = table[std::min(i + 2, table.size() - 1)];
      for (std::size_t entry = 0; entry < group::capacity; ++entry) {
        if (ahead.tags[entry] != 0) records.at(ahead.records[entry]).prefetch_key();
        if (table[i].tags[entry] != 0) visit(records.at(table[i].records[entry]));
      }
    }
  }

  void swap(shard& other) noexcept {
    groups_ = other.groups_.exchange(groups_);
    count_ = other.count_.exchange(count_);
    std::swap(objects_, other.objects_);
  }

private:
  static constexpr std::size_t groups_kept = 8;

  [[nodiscard]] static std::size_t room_in(std::size_t groups) noexcept { return groups * group::capacity * 7 / 8; }
  [[nodiscard]] std::span<group> all() const noexcept {
    return {groups_.load(std::memory_order_relaxed), count_.load(std::memory_order_relaxed)};
  }
  [[nodiscard]] group* home_of(std::uint64_t hash) const noexcept {
    const std::span<group> table = all();
    return table.data() + ((hash & 0xffffffffU) * table.size() >> 32U);
  }
  [[nodiscard]] group* after(group* here) const noexcept { return here == &all().back() ? all().data() : here + 1; }

  std::atomic<std::size_t> count_;  // of groups
  std::atomic<group*> groups_;      // owned; both are atomic only because of `prefetch_group`
  std::size_t objects_ = 0;
};

}  // namespace artillery::replication::memory
