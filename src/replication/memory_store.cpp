#include "artillery/replication/memory_store.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <cstring>
#include <new>
#include <utility>

#include "base/entropy.hpp"
#include "base/text_hash.hpp"
#include "replication/shard_locks_binding.hpp"
#include "replication/sorted_records.hpp"
#include "replication/store_failure.hpp"

// The store consists of shards. Each shard is a hash table of groups, under spin locks. A group is one cache line:
// seven pointers to records, and a one-byte tag for each. A record is one block of memory with the object's newest
// version, its key and, if it is small, its value. So a fetch touches the shard, one group and one record. It returns
// the value as a share of the record. For scans, the writer also keeps the records sorted: see sorted_records.hpp.

namespace artillery::replication {
namespace {

using namespace memory;

constexpr std::size_t batch_max = 16;  // roughly the number of cache misses that a processor core handles at once

// ---- record --------------------------------------------------------------------------------------------------------

bytes& shared_value_of(bytes_buffer& block) noexcept {
  return *std::launder(reinterpret_cast<bytes*>(block.data() + sizeof(record)));
}
const bytes& shared_value_of(const bytes_buffer& block) noexcept {
  return *std::launder(reinterpret_cast<const bytes*>(block.data() + sizeof(record)));
}

holding holding_for(const std::optional<bytes>& value) noexcept {
  if (!value) return holding::nothing;
  return value->size() <= memory_store::inline_value_size_max ? holding::inlined : holding::shared;
}

/// Small blocks of versions that have ended. Most writes replace a value by one of the same size, and the allocator is
/// slow if many blocks are freed in a row.
class spare_blocks {
public:
  [[nodiscard]] bytes_buffer take(std::size_t size) {
    return count_ != 0 && blocks_[count_ - 1].capacity() == size ? std::move(blocks_[--count_]) : bytes_buffer{size};
  }
  void put(bytes_buffer block) noexcept {
    if (block.capacity() > size_max || !block.sole_owner()) return;
    if (count_ == blocks_.size()) --count_;  // the newest size is the most useful
    blocks_[count_++] = std::move(block);
  }

private:
  static constexpr std::size_t size_max = 512;

  std::array<bytes_buffer, 128> blocks_;
  std::size_t count_ = 0;
};

bytes_buffer make_record(std::string_view key, const stored& written, spare_blocks& spare) {
  const holding what = holding_for(written.value);
  const std::size_t at = key_offset(what);
  const std::size_t inlined = what == holding::inlined ? written.value->size() : 0;
  bytes_buffer block = spare.take(at + key.size() + inlined);
  ::new (static_cast<void*>(block.data()))
      record{written.version, {}, nullptr, written.checksum, static_cast<std::uint16_t>(key.size()), what};
  if (what == holding::shared) ::new (static_cast<void*>(block.data() + sizeof(record))) bytes{*written.value};
  std::memcpy(block.data() + at, key.data(), key.size());
  if (inlined != 0) std::memcpy(block.data() + at + key.size(), written.value->data(), inlined);
  return block;
}

stored read_record(const bytes_buffer& block) {
  const record& head = head_of(block);
  stored result{head.version, std::nullopt, head.checksum};
  if (head.what == holding::inlined) {
    const std::size_t at = sizeof(record) + head.key_size;
    result.value.emplace(block.share(at, block.capacity() - at));
  } else if (head.what == holding::shared) {
    result.value.emplace(shared_value_of(block));
  }
  return result;
}

/// Returns the newest version of an object whose seq is at most `watermark`.
stored read_at(const bytes_buffer& newest, std::uint64_t watermark) {
  for (const bytes_buffer* block = &newest; block->capacity() != 0; block = &head_of(*block).older) {
    if (head_of(*block).version.seq <= watermark) return read_record(*block);
  }
  return {};
}

/// Returns the size of a version's key and value in bytes.
std::size_t weight_of(const bytes_buffer& block) noexcept {
  const record& head = head_of(block);
  return head.what == holding::shared ? head.key_size + shared_value_of(block).size()
                                      : block.capacity() - sizeof(record);
}

/// Destroys a version and all below it, and returns their weight. Memory that readers still share remains until they
/// release it.
std::size_t drop(bytes_buffer block, spare_blocks* spare = nullptr) noexcept {
  std::size_t weight = 0;
  while (block.capacity() != 0) {
    weight += weight_of(block);
    bytes_buffer older = std::move(head_of(block).older);
    if (head_of(block).what == holding::shared) std::destroy_at(&shared_value_of(block));
    std::destroy_at(&head_of(block));
    if (spare != nullptr) spare->put(std::move(block));
    block = std::move(older);
  }
  return weight;
}

// ---- group ---------------------------------------------------------------------------------------------------------

constexpr std::size_t group_slots = 7;

constexpr std::uint64_t in_each_slot(std::uint64_t byte) noexcept {
  return byte * 0x0001010101010101ULL;
}
std::uint64_t tag_of(std::uint64_t hash) noexcept {
  return 0x80U | ((hash >> 48U) & 0x7fU);
}
std::size_t first_slot(std::uint64_t hits) noexcept {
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
  void prefetch_records() const noexcept {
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

// ---- shard ---------------------------------------------------------------------------------------------------------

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
      for (bytes_buffer& block : groups[i].slots) drop(std::move(block));
    }
    delete[] groups;
  }

  /// Needs no lock: it only uses an address, and an outdated one does no harm.
  void prefetch_group(std::uint64_t hash) const noexcept {
    __builtin_prefetch(groups_.load(std::memory_order_relaxed) + (hash & mask_.load(std::memory_order_relaxed)));
  }

  void prefetch_record(std::uint64_t hash) const noexcept {
    const group& home = at(hash);
    const std::uint64_t hits = home.candidates(tag_of(hash));
    if (hits == 0) return;
    const std::byte* payload = home.slots[first_slot(hits)].data();
    __builtin_prefetch(payload);
    __builtin_prefetch(payload + cache_line);
    __builtin_prefetch(payload + 2 * cache_line);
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
    if (objects_ >= (mask_.load(std::memory_order_relaxed) + 1) * (group_slots - 1)) grow(hash_of);
    put(hash, std::move(block));
    ++objects_;
  }

  [[nodiscard]] bytes_buffer erase(std::uint64_t hash, const place& from) noexcept {
    for (std::uint64_t home = hash; &at(home) != from.in; ++home) at(home).uncount_passing();
    --objects_;
    return from.in->vacate(from.slot);
  }

  template <class Visit>
  void for_each(Visit visit) const {
    const group* groups = groups_.load(std::memory_order_relaxed);
    for (std::size_t i = 0; i <= mask_.load(std::memory_order_relaxed); ++i) {
      for (const bytes_buffer& block : groups[i].slots) {
        if (block.capacity() != 0) visit(block);
      }
    }
  }

  /// Removes and returns all objects. The groups stay.
  [[nodiscard]] std::vector<bytes_buffer> clear() {
    std::vector<bytes_buffer> taken;
    taken.reserve(objects_);
    group* groups = groups_.load(std::memory_order_relaxed);
    for (std::size_t i = 0; i <= mask_.load(std::memory_order_relaxed); ++i) {
      groups[i].tags = 0;
      for (bytes_buffer& block : groups[i].slots) {
        if (block.capacity() != 0) taken.push_back(std::move(block));
      }
    }
    objects_ = 0;
    return taken;
  }

private:
  [[nodiscard]] group& at(std::uint64_t hash) const noexcept {
    return groups_.load(std::memory_order_relaxed)[hash & mask_.load(std::memory_order_relaxed)];
  }

  void put(std::uint64_t hash, bytes_buffer block) noexcept {
    std::uint64_t home = hash;
    while (at(home).vacancies() == 0) at(home++).count_passing();
    group& here = at(home);
    here.occupy(first_slot(here.vacancies()), tag_of(hash), std::move(block));
  }

  void grow(const detail::text_hash& hash_of) {
    const std::uint64_t groups = mask_.load(std::memory_order_relaxed) + 1;
    group* const larger = new group[groups * 2];
    group* const old = groups_.exchange(larger, std::memory_order_relaxed);
    mask_.store(groups * 2 - 1, std::memory_order_relaxed);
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
};

}  // namespace

struct memory_store::table {
  explicit table(std::uint64_t hash_key) noexcept : hash{hash_key} {}

  [[nodiscard]] static std::size_t shard_of(std::uint64_t hashed) noexcept {
    return static_cast<std::size_t>(hashed >> (64 - shards_bits));
  }

  detail::text_hash hash;
  std::atomic<std::size_t> objects{0};  // written only on the strand
  std::atomic<std::size_t> weight{0};   // the same; bytes of all keys and values
  std::array<shard, shards_count> shards;
  striped_locks locks;
  spare_blocks spare;     // used only on the strand
  sorted_records sorted;  // likewise

  void count(std::size_t now) noexcept { objects.store(now, std::memory_order_relaxed); }
  std::size_t weight_max = 0;  // 0: no limit
  std::function<void(bool is_full)> full_changed;
  std::atomic<bool> is_full{false};

  void weigh(std::size_t more, std::size_t less) noexcept {
    const std::size_t now = weight.load(std::memory_order_relaxed) + more - less;
    weight.store(now, std::memory_order_relaxed);
    if (is_full.load(std::memory_order_relaxed) && now <= weight_max - weight_max / 10) set_full(false);
  }
  void set_full(bool now) noexcept {
    if (is_full.exchange(now) != now && full_changed) full_changed(now);
  }
  [[nodiscard]] std::size_t counted() const noexcept { return objects.load(std::memory_order_relaxed); }

  /// Adds an object whose key is new.
  void insert(std::uint64_t hashed, bytes_buffer block) {
    record& added = head_of(block);
    const sorted_records::place in_order = sorted.place_for(key_of(added));
    {
      const writing guard{locks, shard_of(hashed)};
      shards[shard_of(hashed)].insert(hashed, std::move(block), hash);
    }
    sorted_records::insert(in_order, added);
    count(counted() + 1);
  }
  [[nodiscard]] bytes_buffer erase(std::uint64_t hashed, const place& from) noexcept {
    sorted.erase(head_of(from.block()));
    count(counted() - 1);
    const writing guard{locks, shard_of(hashed)};
    return shards[shard_of(hashed)].erase(hashed, from);
  }
};

memory_store::memory_store() : memory_store{detail::entropy()} {}
memory_store::memory_store(std::uint64_t hash_key) : table_{std::make_unique<table>(hash_key)} {}
memory_store::~memory_store() = default;

stored memory_store::fetch(std::string_view key) const {
  const std::uint64_t hash = table_->hash(key);
  const std::size_t at = table::shard_of(hash);
  const reading guard{table_->locks, at};
  const place found = table_->shards[at].find(hash, key);
  return found ? read_record(found.block()) : stored{};
}

void memory_store::fetch(std::span<const std::string_view> keys, std::span<stored> into) const {
  std::array<std::uint64_t, batch_max> hashes;
  for (std::size_t start = 0; start < keys.size(); start += batch_max) {
    const std::size_t count = std::min(batch_max, keys.size() - start);
    for (std::size_t i = 0; i < count; ++i) {
      hashes[i] = table_->hash(keys[start + i]);
      table_->shards[table::shard_of(hashes[i])].prefetch_group(hashes[i]);
    }
    for (std::size_t i = 0; i < count; ++i) {
      const std::size_t at = table::shard_of(hashes[i]);
      const reading guard{table_->locks, at};
      table_->shards[at].prefetch_record(hashes[i]);
    }
    for (std::size_t i = 0; i < count; ++i) {
      const std::size_t at = table::shard_of(hashes[i]);
      const reading guard{table_->locks, at};
      const place found = table_->shards[at].find(hashes[i], keys[start + i]);
      into[start + i] = found ? read_record(found.block()) : stored{};
    }
  }
}

stored memory_store::fetch_at(std::string_view key, std::uint64_t watermark) const {
  const std::uint64_t hash = table_->hash(key);
  const std::size_t at = table::shard_of(hash);
  const reading guard{table_->locks, at};
  const place found = table_->shards[at].find(hash, key);
  return found ? read_at(found.block(), watermark) : stored{};
}

std::size_t memory_store::parts() const {
  return shards_count;
}

std::vector<object> memory_store::copy_part(std::size_t part, std::uint64_t watermark) const {
  std::vector<object> copied;
  const reading guard{table_->locks, part};
  table_->shards[part].for_each([&](const bytes_buffer& block) {
    stored newest = read_at(block, watermark);
    if (newest.value) copied.push_back({bytes{std::string{key_of(block)}}, std::move(newest)});
  });
  return copied;
}

std::vector<object> memory_store::scan(const key_range& range, key_order order, std::size_t count_max) const {
  const std::vector<const record*> heads = table_->sorted.first(range, order, count_max);
  std::vector<object> found;
  found.reserve(heads.size());
  std::vector<std::uint64_t> hashes;
  hashes.reserve(heads.size());
  for (const record* const each : heads) {
    hashes.push_back(table_->hash(key_of(*each)));
    table_->shards[table::shard_of(hashes.back())].prefetch_group(hashes.back());
  }
  for (std::size_t i = 0; i < heads.size(); ++i) {
    const std::string_view key = key_of(*heads[i]);
    const bytes_buffer& block = table_->shards[table::shard_of(hashes[i])].find(hashes[i], key).block();
    found.push_back({block.share(key_offset(heads[i]->what), key.size()), read_record(block)});
  }
  return found;
}

void memory_store::clear() {
  table_->sorted.clear();
  for (std::size_t i = 0; i < shards_count; ++i) {
    std::vector<bytes_buffer> ended;
    {
      const writing guard{table_->locks, i};
      ended = table_->shards[i].clear();
    }
    for (bytes_buffer& block : ended) table_->weigh(0, drop(std::move(block)));
  }
  table_->count(0);
}

void memory_store::apply(std::string_view key, const stored& written) {
  const std::uint64_t hash = table_->hash(key);
  const std::size_t at = table::shard_of(hash);
  shard& part = table_->shards[at];
  part.prefetch_group(hash);
  bytes_buffer block = make_record(key, written, table_->spare);  // before the lock, since allocation may be slow
  const std::size_t weight = weight_of(block);
  if (const place found = part.find(hash, key)) {
    sorted_records::replace(head_of(found.block()), head_of(block));
    const writing guard{table_->locks, at};
    head_of(block).older = std::move(found.block());
    found.block() = std::move(block);
  } else {
    table_->insert(hash, std::move(block));
  }
  table_->weigh(weight, 0);
}

void memory_store::commit(std::string_view key, std::uint64_t seq) {
  const std::uint64_t hash = table_->hash(key);
  const std::size_t at = table::shard_of(hash);
  shard& part = table_->shards[at];
  const place found = part.find(hash, key);
  if (!found) return;
  bytes_buffer* block = &found.block();
  while (block->capacity() != 0 && head_of(*block).version.seq != seq) block = &head_of(*block).older;
  if (block->capacity() == 0) return;
  bytes_buffer ended;
  if (block == &found.block() && head_of(*block).what == holding::nothing) {
    ended = table_->erase(hash, found);
  } else {
    const writing guard{table_->locks, at};
    ended = std::move(head_of(*block).older);
  }
  table_->weigh(0, drop(std::move(ended), &table_->spare));
}

void memory_store::apply_committed(std::string_view key, const stored& written) {
  const std::uint64_t hash = table_->hash(key);
  const std::size_t at = table::shard_of(hash);
  shard& part = table_->shards[at];
  part.prefetch_group(hash);
  bytes_buffer block;
  if (written.value) block = make_record(key, written, table_->spare);
  const std::size_t weight = written.value ? weight_of(block) : 0;
  const place found = part.find(hash, key);
  if (found && written.value) {
    sorted_records::replace(head_of(found.block()), head_of(block));
    const writing guard{table_->locks, at};
    std::swap(found.block(), block);
  } else if (found) {
    block = table_->erase(hash, found);
  } else if (written.value) {
    table_->insert(hash, std::exchange(block, bytes_buffer{}));
  }
  table_->weigh(weight, drop(std::move(block), &table_->spare));
}

void memory_store::prefetch(std::span<const std::string_view> keys) const noexcept {
  std::array<std::uint64_t, batch_max> hashes;
  const std::size_t count = std::min(batch_max, keys.size());
  for (std::size_t i = 0; i < count; ++i) {
    hashes[i] = table_->hash(keys[i]);
    table_->shards[table::shard_of(hashes[i])].prefetch_group(hashes[i]);
  }
  for (std::size_t i = 0; i < count; ++i) table_->shards[table::shard_of(hashes[i])].prefetch_record(hashes[i]);
}

std::size_t memory_store::size() const noexcept {
  return table_->counted();
}

void memory_store::limit(std::size_t bytes_max, std::function<void(bool is_full)> changed) {
  table_->weight_max = bytes_max;
  table_->full_changed = std::move(changed);
}

/// Throws, since a refusal by an error has to be the same at every replica.
std::error_code memory_store::admits(std::string_view key, const bytes& value) const {
  const std::size_t most = table_->weight_max;
  const std::size_t held = bytes_held();
  if (most == 0 || held + key.size() + value.size() <= most) return {};
  table_->set_full(true);
  throw store_failure{store_failure::kind::full,
                      "it holds " + std::to_string(held) + " of at most " + std::to_string(most) + " bytes"};
}

std::size_t memory_store::bytes_held() const noexcept {
  return table_->weight.load(std::memory_order_relaxed);
}

}  // namespace artillery::replication
