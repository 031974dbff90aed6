#pragma once

#include <algorithm>
#include <cstddef>
#include <vector>

namespace artillery::detail {

/// Loads the memory for the next `size` bytes of a vector into the processor's cache, as far as it is reserved. A large
/// history is written to memory that is in no cache, and the next atomic operation would wait for those writes.
/// g++ drops the call of a function that only prefetches, unless it is inlined first.
[[gnu::always_inline]] inline void prefetch_end(const std::vector<std::byte>& text, std::size_t size) noexcept {
  constexpr std::size_t line = 64;
  constexpr std::size_t size_max = 16 * line;
  const std::size_t end = std::min(text.capacity(), text.size() + line + std::min(size, size_max));
  for (std::size_t at = text.size() + line; at < end; at += line) __builtin_prefetch(text.data() + at, 1);
}

}  // namespace artillery::detail
