#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <new>
#include <string_view>
#include <utility>

#include "artillery/bytes.hpp"
#include "artillery/replication/memory_store.hpp"
#include "replication/model/reserved.hpp"
#include "replication/store/direct_store.hpp"

// One version of an object in a `memory_store` is one block of memory:
//   head | `bytes` of a large value, if any | deadline, if any | key | small value, if any

namespace artillery::replication::memory {

inline constexpr std::size_t cache_line = 64;

enum class holding : std::uint8_t {
  nothing,  // the version is an erase
  inlined,  // the value follows the key
  shared    // a `bytes` follows the head
};

struct leaf;

/// The head of one version, at the start of a block's payload.
struct record {
  replication::version version;
  bytes_buffer older;         // the version below this one, if it may still be read
  leaf* sorted_in = nullptr;  // of the newest version; only the writer uses this and `slot`
  std::uint32_t checksum = 0;
  std::uint16_t key_size = 0;
  holding what : 2 = holding::nothing;
  bool has_deadline : 1 = false;
  std::uint8_t slot = 0;
};
static_assert(sizeof(record) == 40 && alignof(record) <= 16 && key_size_max <= 0xffff);

inline record& head_of(bytes_buffer& block) noexcept {
  return *std::launder(reinterpret_cast<record*>(block.data()));
}
inline const record& head_of(const bytes_buffer& block) noexcept {
  return *std::launder(reinterpret_cast<const record*>(block.data()));
}
inline const bytes& shared_value_of(const bytes_buffer& block) noexcept {
  return *std::launder(reinterpret_cast<const bytes*>(block.data() + sizeof(record)));
}
inline std::size_t key_offset(holding what, bool has_deadline) noexcept {
  return sizeof(record) + (what == holding::shared ? sizeof(bytes) : 0) + (has_deadline ? sizeof(duration) : 0);
}
inline std::size_t key_offset(const record& head) noexcept {
  return key_offset(head.what, head.has_deadline);
}
inline std::string_view key_of(const record& head) noexcept {
  return {reinterpret_cast<const char*>(&head) + key_offset(head), head.key_size};
}
inline std::string_view key_of(const bytes_buffer& block) noexcept {
  return key_of(head_of(block));
}
/// Returns 0 if the version has none.
inline duration deadline_of(const record& head) noexcept {
  duration::rep count = 0;
  if (head.has_deadline) std::memcpy(&count, key_of(head).data() - sizeof count, sizeof count);
  return duration{count};
}

/// Loads the start of a version into the processor's cache.
[[gnu::always_inline]] inline void prefetch_block(const bytes_buffer& block) noexcept {
  const std::byte* const start = block.data() - sizeof(detail::bytes_block);
  __builtin_prefetch(start);
  __builtin_prefetch(start + cache_line);
  __builtin_prefetch(start + 2 * cache_line);
}

/// Returns the size of a version's key and value in bytes.
inline std::size_t weight_of(const bytes_buffer& block) noexcept {
  const record& head = head_of(block);
  if (is_terms_key(key_of(head))) return 0;  // as in the short form, so that a copy of the store weighs the same
  return head.what == holding::shared ? head.key_size + shared_value_of(block).size()
                                      : block.capacity() - key_offset(head);
}

/// Returns the memory of a version in bytes, with its head.
inline std::size_t footprint_of(const bytes_buffer& block) noexcept {
  const std::size_t shared = head_of(block).what == holding::shared ? shared_value_of(block).size() : 0;
  return sizeof(detail::bytes_block) + block.capacity() + shared;
}

inline stored read_record(const bytes_buffer& block) {
  const record& head = head_of(block);
  stored result{head.version, std::nullopt, head.checksum};
  if (head.what == holding::inlined) {
    const std::size_t at = key_offset(head) + head.key_size;
    result.value.emplace(block.share(at, block.capacity() - at));
  } else if (head.what == holding::shared) {
    result.value.emplace(shared_value_of(block));
  }
  return result;
}

/// Returns the newest version of an object whose seq is at most `watermark`, or null.
inline const bytes_buffer* version_at(const bytes_buffer& newest, std::uint64_t watermark) noexcept {
  for (const bytes_buffer* block = &newest; block->capacity() != 0; block = &head_of(*block).older) {
    if (head_of(*block).version.seq <= watermark) return block;
  }
  return nullptr;
}

/// Small blocks of versions that have ended, in a list for each size. Most writes need a size that has just been freed,
/// and the allocator is slow if many blocks are freed in a row.
class spare_blocks {
public:
  spare_blocks() = default;
  spare_blocks(const spare_blocks&) = delete;
  spare_blocks& operator=(const spare_blocks&) = delete;
  ~spare_blocks() { clear(); }

  [[nodiscard]] bytes_buffer take(std::size_t size) {
    if (size <= size_max && lists_[size].capacity() != 0) return pop(lists_[size]);
    if (size <= size_max && held_ >= held_max) clear();  // other sizes are needed now
    return bytes_buffer{size};
  }
  /// `block` has a head without an older version. The head's `older` links the list.
  void put(bytes_buffer block) noexcept {
    const std::size_t size = block.capacity();
    if (size > size_max || held_ >= held_max || !block.sole_owner()) return;
    held_ += size;
    std::swap(head_of(block).older, lists_[size]);
    std::swap(lists_[size], block);
  }

private:
  static constexpr std::size_t size_max = 512;
  static constexpr std::size_t held_max = std::size_t{64} << 10U;

  bytes_buffer pop(bytes_buffer& list) noexcept {
    bytes_buffer first = std::move(list);
    list = std::move(head_of(first).older);
    held_ -= first.capacity();
    return first;
  }
  void clear() noexcept {
    for (bytes_buffer& list : lists_) {
      while (list.capacity() != 0) pop(list);
    }
  }

  std::array<bytes_buffer, size_max + 1> lists_;
  std::size_t held_ = 0;  // in bytes
};

inline bytes_buffer make_record(const direct_store::new_version& next, spare_blocks& spare) {
  const holding what = next.value == nullptr                                       ? holding::nothing
                       : next.value->size() <= memory_store::inline_value_size_max ? holding::inlined
                                                                                   : holding::shared;
  const duration::rep deadline = next.deadline.value_or(duration{0}).count();
  const std::size_t at = key_offset(what, deadline != 0);
  const std::size_t inlined = what == holding::inlined ? next.value->size() : 0;
  bytes_buffer block = spare.take(at + next.key.size() + inlined);
  ::new (static_cast<void*>(block.data())) record{
      next.version, {}, nullptr, next.checksum, static_cast<std::uint16_t>(next.key.size()), what, deadline != 0};
  if (what == holding::shared) ::new (static_cast<void*>(block.data() + sizeof(record))) bytes{*next.value};
  if (deadline != 0) std::memcpy(block.data() + at - sizeof deadline, &deadline, sizeof deadline);
  std::memcpy(block.data() + at, next.key.data(), next.key.size());
  if (inlined != 0) std::memcpy(block.data() + at + next.key.size(), next.value->data(), inlined);
  return block;
}

/// Returns a copy of a version, without those below it.
inline bytes_buffer copy_record(const bytes_buffer& block, spare_blocks& spare) {
  const stored held = read_record(block);
  return make_record(
      {key_of(block), held.version, held.value ? &*held.value : nullptr, held.checksum, deadline_of(head_of(block))},
      spare);
}

/// Destroys a version and all below it, and returns their weight. Memory that readers still share remains until they
/// release it.
inline std::size_t drop(bytes_buffer versions, spare_blocks* spare = nullptr) noexcept {
  std::size_t weight = 0;
  while (versions.capacity() != 0) {
    bytes_buffer block = std::move(versions);
    versions = std::move(head_of(block).older);
    weight += weight_of(block);
    if (head_of(block).what == holding::shared) std::destroy_at(&shared_value_of(block));
    if (spare != nullptr) spare->put(std::move(block));
  }
  return weight;
}

}  // namespace artillery::replication::memory
