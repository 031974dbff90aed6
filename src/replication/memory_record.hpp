#pragma once

#include <cstddef>
#include <cstdint>
#include <new>
#include <string_view>

#include "artillery/bytes.hpp"
#include "artillery/replication/types.hpp"

// One version of an object in a `memory_store`: a block of memory with a head, the key and, if it is small, the value.

namespace artillery::replication::memory {

enum class holding : std::uint8_t {
  nothing,  // the version is an erase
  inlined,  // the value follows the key
  shared    // a `bytes` lies between head and key
};

struct leaf;

/// The head of one version, at the start of a block's payload.
struct record {
  replication::version version;
  bytes_buffer older;         // the version below this one, if it may still be read
  leaf* sorted_in = nullptr;  // of the newest version; only the writer uses this and `slot`
  std::uint32_t checksum = 0;
  std::uint16_t key_size = 0;
  holding what = holding::nothing;
  std::uint8_t slot = 0;
};
static_assert(sizeof(record) == 40 && alignof(record) <= 16 && key_size_max <= 0xffff);

inline record& head_of(bytes_buffer& block) noexcept {
  return *std::launder(reinterpret_cast<record*>(block.data()));
}
inline const record& head_of(const bytes_buffer& block) noexcept {
  return *std::launder(reinterpret_cast<const record*>(block.data()));
}
inline std::size_t key_offset(holding what) noexcept {
  return sizeof(record) + (what == holding::shared ? sizeof(bytes) : 0);
}
inline std::string_view key_of(const record& head) noexcept {
  return {reinterpret_cast<const char*>(&head) + key_offset(head.what), head.key_size};
}
inline std::string_view key_of(const bytes_buffer& block) noexcept {
  return key_of(head_of(block));
}

}  // namespace artillery::replication::memory
