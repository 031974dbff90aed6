#include "artillery/replication/memory_store.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <list>
#include <new>
#include <utility>

#include "base/entropy.hpp"
#include "base/text_hash.hpp"
#include "replication/model/reserved.hpp"
#include "replication/store/direct_store.hpp"
#include "replication/store/memory_shard.hpp"
#include "replication/store/shard_locks.hpp"
#include "replication/store/sorted_records.hpp"
#include "replication/store/store_failure.hpp"

// The store consists of shards under spin locks: see memory_shard.hpp. A record is one block of memory with the
// object's newest version, its key and, if it is small, its value. So a fetch touches the shard, one group and one
// record. It returns the value as a share of the record. For scans, the writer also keeps the records sorted: see
// sorted_records.hpp.

namespace artillery::replication {
namespace {

using namespace memory;

constexpr std::size_t batch_max = 16;  // roughly the number of cache misses that a processor core handles at once

direct_store::new_version without_deadline(std::string_view key, const stored& written) noexcept {
  return {key, written.version, written.value ? &*written.value : nullptr, written.checksum};
}

direct_store::found_version found_in(const bytes_buffer* block) noexcept {
  if (block == nullptr) return {};
  const memory::record& head = head_of(*block);
  return {head.version, head.what != holding::nothing, deadline_of(head)};
}

}  // namespace

struct memory_store::table final : direct_store {
  explicit table(std::uint64_t hash_key) noexcept : hash{hash_key} {
    for (std::size_t i = 0; i < shards_count; ++i) shards[i].set_phase(static_cast<std::uint8_t>(i));
  }

  [[nodiscard]] static std::size_t shard_of(std::uint64_t hashed) noexcept {
    return static_cast<std::size_t>(hashed >> (64 - shards_bits));
  }

  detail::text_hash hash;
  std::atomic<std::size_t> objects{0};    // written only on the strand
  std::atomic<std::size_t> deadlines{0};  // the same; of newest versions
  std::atomic<std::size_t> weight{0};     // the same; bytes of all keys and values
  std::array<shard, shards_count> shards;
  striped_locks locks;
  spare_blocks spare;            // used only on the strand
  sorted_records sorted;         // likewise
  std::size_t newest_bytes = 0;  // likewise; see `footprint`
  bool was_new = false;          // likewise; the last put had a new key, so the next one probably has, too
  bool defers_freeing = false;   // likewise
  std::list<shard> cleared;      // likewise; not freed yet
  store_usage in_cleared;        // likewise; an estimate

  void count(std::size_t now) noexcept { objects.store(now, std::memory_order_relaxed); }
  std::size_t weight_max = 0;  // 0: no limit
  std::function<void(bool is_full)> full_changed;
  mutable std::atomic<bool> is_full{false};

  void weigh(std::size_t more, std::size_t less) noexcept {
    const std::size_t now = weight.load(std::memory_order_relaxed) + more - less;
    weight.store(now, std::memory_order_relaxed);
    if (is_full.load(std::memory_order_relaxed) && now <= weight_max - weight_max / 10) set_full(false);
  }
  void set_full(bool now) const noexcept {
    if (is_full.exchange(now) != now && full_changed) full_changed(now);
  }
  [[nodiscard]] std::size_t counted() const noexcept { return objects.load(std::memory_order_relaxed); }

  /// Adds an object whose key is new.
  void insert(std::uint64_t hashed, bytes_buffer block) {
    memory::record& added = head_of(block);
    const std::size_t size = footprint_of(block);
    const sorted_records::place in_order = sorted.place_for(key_of(added));
    {
      const writing guard{locks, shard_of(hashed)};
      shards[shard_of(hashed)].insert(hashed, std::move(block), hash);
    }
    sorted_records::insert(in_order, added);
    count(counted() + 1);
    newest_bytes += size;
  }
  [[nodiscard]] bytes_buffer erase(std::uint64_t hashed, const place& from) noexcept {
    sorted.erase(head_of(from.block()));
    count(counted() - 1);
    newest_bytes -= footprint_of(from.block());
    bytes_buffer ended;
    {
      const writing guard{locks, shard_of(hashed)};
      ended = shards[shard_of(hashed)].erase(hashed, from);
    }
    if (shards[shard_of(hashed)].is_sparse()) compact(shard_of(hashed));
    return ended;
  }
  void compact(std::size_t part) noexcept;

  found_version replace(const new_version& next, bool commits);
  found_version write(const new_version& next, bool commits) override;
  void commit_version(std::string_view key, std::uint64_t seq) override;
  [[nodiscard]] found_version find(std::string_view key, std::uint64_t watermark) const override;
  void expect_room(std::size_t more) const override;
  [[nodiscard]] std::size_t payload_bytes() const noexcept override { return weight.load(std::memory_order_relaxed); }
  std::size_t prefetch(std::span<const replication::record> next) const noexcept override;
  void prefetch_commits(std::span<const std::string_view> keys) const noexcept override;
  [[nodiscard]] std::size_t footprint() const noexcept override { return newest_bytes; }
  void defer_freeing(bool defers) noexcept override { defers_freeing = defers; }
  [[nodiscard]] store_usage unfreed() const noexcept override { return in_cleared; }
  void free_some() noexcept override;
};

// --- the writer ---

direct_store& direct_store::of(memory_store& objects) noexcept {
  return *objects.table_;
}

direct_store::found_version memory_store::table::replace(const new_version& next, bool commits) {
  const std::uint64_t hashed = hash(next.key);
  shard& part = shards[shard_of(hashed)];
  part.prefetch_group(hashed);
  if (was_new && next.value != nullptr) sorted.prefetch_leaf(next.key);
  const bool stays = next.value != nullptr || !commits;
  bytes_buffer block = stays ? make_record(next, spare) : bytes_buffer{};  // before the lock: allocation may be slow
  const std::size_t added = stays ? weight_of(block) : 0;
  const place found = part.find(hashed, next.key);
  const found_version former = found_in(found ? &found.block() : nullptr);
  if (next.value != nullptr) was_new = !found;
  if (found && stays) {
    newest_bytes = newest_bytes + footprint_of(block) - footprint_of(found.block());
    sorted_records::replace(head_of(found.block()), head_of(block));
    const writing guard{locks, shard_of(hashed)};
    std::swap(found.block(), block);
    if (!commits) std::swap(head_of(found.block()).older, block);
  } else if (found) {
    block = erase(hashed, found);
  } else if (stays) {
    insert(hashed, std::exchange(block, bytes_buffer{}));
  }
  weigh(added, drop(std::move(block), &spare));
  return former;
}

direct_store::found_version memory_store::table::write(const new_version& next, bool commits) {
  const found_version former = replace(next, commits);
  const bool had_deadline = former.deadline != duration{0};
  if (had_deadline != (next.deadline > duration{0})) {
    const std::size_t before = deadlines.load(std::memory_order_relaxed);
    deadlines.store(had_deadline ? before - 1 : before + 1, std::memory_order_relaxed);
  }
  if (!had_deadline || next.deadline) return former;
  // Older versions of the terms may still be read. The commit of the next one ends them.
  const object terms = terms_object(next.key, former.version, former.deadline);
  replace(without_deadline(terms.key.text(), terms.newest), false);
  return former;
}

void memory_store::table::commit_version(std::string_view key, std::uint64_t seq) {
  const std::uint64_t hashed = hash(key);
  const place found = shards[shard_of(hashed)].find(hashed, key);
  if (!found) return;
  bytes_buffer* block = &found.block();
  while (block->capacity() != 0 && head_of(*block).version.seq != seq) block = &head_of(*block).older;
  if (block->capacity() == 0) return;
  bytes_buffer ended;
  if (block == &found.block() && head_of(*block).what == holding::nothing) {
    ended = erase(hashed, found);
  } else if (head_of(*block).older.capacity() != 0) {
    const writing guard{locks, shard_of(hashed)};
    ended = std::move(head_of(*block).older);
  }
  weigh(0, drop(std::move(ended), &spare));
}

/// Shrinks a shard's table, and moves its records. Otherwise each remaining record could keep a whole page in use. The
/// allocator puts the copies side by side, provided that no original is freed in between.
void memory_store::table::compact(std::size_t part) noexcept {
  bytes_buffer originals;
  try {
    const writing guard{locks, part};
    shards[part].shrink(hash);
    shards[part].for_each([&](bytes_buffer& newest) {
      bytes_buffer original = std::exchange(newest, copy_record(newest, spare));
      sorted_records::replace(head_of(original), head_of(newest));
      head_of(newest).older = std::exchange(head_of(original).older, std::move(originals));
      originals = std::move(original);
    });
  } catch (const std::bad_alloc&) {  // the shard is valid, only larger than necessary
  }
  drop(std::move(originals));
}

void memory_store::table::free_some() noexcept {
  if (cleared.empty()) return;
  in_cleared.bytes -= in_cleared.bytes / cleared.size();
  in_cleared.objects -= in_cleared.objects / cleared.size();
  cleared.pop_front();
}

direct_store::found_version memory_store::table::find(std::string_view key, std::uint64_t watermark) const {
  const std::uint64_t hashed = hash(key);
  const place found = shards[shard_of(hashed)].find(hashed, key);
  return found_in(found ? version_at(found.block(), watermark) : nullptr);
}

void memory_store::table::expect_room(std::size_t more) const {
  const std::size_t held = weight.load(std::memory_order_relaxed);
  if (weight_max == 0 || held + more <= weight_max) return;
  set_full(true);
  throw store_failure{store_failure::kind::full,
                      "it holds " + std::to_string(held) + " of at most " + std::to_string(weight_max) + " bytes"};
}

std::size_t memory_store::table::prefetch(std::span<const replication::record> next) const noexcept {
  if (next.size() == 1 && next.front().effects.size() <= 1) return 1;
  std::array<std::uint64_t, 8 * batch_max> hashes;  // the last record may have many effects
  std::size_t keys = 0;
  std::size_t records = 0;
  for (; records < next.size() && keys < batch_max; ++records) {
    for (const object_effect& each : next[records].effects) {
      if (keys == hashes.size()) break;
      const std::uint64_t hashed = hashes[keys++] = hash(each.key.text());
      shards[shard_of(hashed)].prefetch_group(hashed);
      if (was_new && each.what == object_effect::kind::put) sorted.prefetch_leaf(each.key.text());
    }
  }
  for (const std::uint64_t each : std::span{hashes}.first(keys)) shards[shard_of(each)].prefetch_record(each);
  return records;
}

void memory_store::table::prefetch_commits(std::span<const std::string_view> keys) const noexcept {
  std::array<std::uint64_t, prefetched_max> hashes;
  std::array<const bytes_buffer*, prefetched_max> newest;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    hashes[i] = hash(keys[i]);
    shards[shard_of(hashes[i])].prefetch_group(hashes[i]);
  }
  for (std::size_t i = 0; i < keys.size(); ++i) newest[i] = shards[shard_of(hashes[i])].prefetch_record(hashes[i]);
  for (const bytes_buffer* const each : std::span{newest}.first(keys.size())) {
    if (each != nullptr && head_of(*each).older.capacity() != 0) prefetch_block(head_of(*each).older);
  }
}

// --- the store ---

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
  const bytes_buffer* const block = found ? version_at(found.block(), watermark) : nullptr;
  return block == nullptr ? stored{} : read_record(*block);
}

std::size_t memory_store::parts() const {
  return shards_count;
}

std::vector<object> memory_store::copy_part(std::size_t part, std::uint64_t watermark) const {
  std::vector<object> copied;
  const reading guard{table_->locks, part};
  table_->shards[part].for_each([&](const bytes_buffer& newest) {
    const bytes_buffer* const block = version_at(newest, watermark);
    const direct_store::found_version found = found_in(block);
    if (!found.has_value) return;
    copied.push_back({bytes{key_of(newest)}, read_record(*block)});
    if (found.deadline != duration{0}) copied.push_back(terms_object(key_of(newest), found.version, found.deadline));
  });
  return copied;
}

std::vector<object> memory_store::scan(const key_range& range, key_order order, std::size_t count_max) const {
  const std::vector<const memory::record*> heads = table_->sorted.first(range, order, count_max);
  std::vector<object> found;
  found.reserve(heads.size());
  std::vector<std::uint64_t> hashes;
  hashes.reserve(heads.size());
  for (const memory::record* const each : heads) {
    hashes.push_back(table_->hash(key_of(*each)));
    table_->shards[table::shard_of(hashes.back())].prefetch_group(hashes.back());
  }
  for (std::size_t i = 0; i < heads.size(); ++i) {
    const std::string_view key = key_of(*heads[i]);
    const bytes_buffer& block = table_->shards[table::shard_of(hashes[i])].find(hashes[i], key).block();
    found.push_back({block.share(key_offset(*heads[i]), key.size()), read_record(block)});
  }
  return found;
}

void memory_store::clear() {
  if (size() == 0) return;
  std::list<shard> taken(shards_count);
  table_->sorted.clear();
  std::size_t part = 0;
  for (shard& each : taken) {
    const writing guard{table_->locks, part};
    each.swap(table_->shards[part++]);
  }
  if (table_->defers_freeing && table_->counted() > direct_store::freed_at_once_max) {
    table_->cleared.splice(table_->cleared.end(), taken);
    table_->in_cleared.bytes += table_->newest_bytes;
    table_->in_cleared.objects += table_->counted();
  }
  table_->weigh(0, bytes_held());
  table_->newest_bytes = 0;
  table_->count(0);
  table_->deadlines.store(0, std::memory_order_relaxed);
}

void memory_store::apply(std::string_view key, const stored& written) {
  table_->write(without_deadline(key, written), false);
}

void memory_store::commit(std::string_view key, std::uint64_t seq) {
  table_->commit_version(key, seq);
}

void memory_store::apply_committed(std::string_view key, const stored& written) {
  table_->write(without_deadline(key, written), true);
}

/// A deadline counts as the reserved object that it is in a copy.
std::size_t memory_store::size() const noexcept {
  return table_->counted() + table_->deadlines.load(std::memory_order_relaxed);
}

void memory_store::limit(std::size_t bytes_max, std::function<void(bool is_full)> changed) {
  table_->weight_max = bytes_max;
  table_->full_changed = std::move(changed);
}

/// Throws, since a refusal by an error has to be the same at every replica.
std::error_code memory_store::admits(std::string_view key, const bytes& value) const {
  const std::size_t size = key.size() + value.size();
  if (table_->weight_max == 0 || bytes_held() + size <= table_->weight_max) return {};
  const std::optional<bytes> before = fetch(key).value;
  if (!before || before->size() < value.size()) table_->expect_room(before ? value.size() - before->size() : size);
  return {};
}

std::size_t memory_store::bytes_held() const noexcept {
  return table_->weight.load(std::memory_order_relaxed);
}

}  // namespace artillery::replication
