#include "base/codec/crc32c.hpp"

#include <array>
#include <cstring>
#include <utility>

#if defined(__x86_64__)
#include <nmmintrin.h>
#endif

namespace artillery::detail {
namespace {

constexpr std::array<std::uint32_t, 256> make_table() {
  std::array<std::uint32_t, 256> table{};
  for (std::uint32_t i = 0; i < 256; ++i) {
    std::uint32_t c = i;
    for (int bit = 0; bit < 8; ++bit) c = (c & 1U) != 0 ? (c >> 1U) ^ 0x82f63b78U : c >> 1U;
    table[i] = c;
  }
  return table;
}

constexpr auto table = make_table();

#if defined(__x86_64__)
// The processor's instruction takes three cycles, but one can begin in each cycle. So long data is read in three
// stretches of this size at once. Each is a page, since the processor prefetches only one stream within a page.
constexpr std::size_t stretch = 4096;

/// For each bit of a checksum: what it becomes if a stretch of zeros follows. Checksums are linear, so the shifts for
/// twice as many zeros follow from applying the shifts to themselves.
constexpr std::array<std::uint32_t, 32> make_shifts() {
  std::array<std::uint32_t, 32> made{};
  for (unsigned bit = 0; bit < made.size(); ++bit) made[bit] = table[(1U << bit) & 0xffU] ^ (1U << bit >> 8U);
  for (std::size_t zeros = 1; zeros < stretch; zeros *= 2) {
    const auto half = made;
    for (std::uint32_t& each : made) {
      const std::uint32_t before = std::exchange(each, 0);
      for (unsigned bit = 0; bit < half.size(); ++bit) each ^= ((before >> bit) & 1U) != 0 ? half[bit] : 0;
    }
  }
  return made;
}

/// The same for each value of each of its four bytes.
constexpr auto shifts = [] {
  const auto of_bits = make_shifts();
  std::array<std::uint32_t, std::size_t{4} * 256> of_bytes{};
  for (std::size_t i = 0; i < of_bytes.size(); ++i) {
    for (std::size_t bit = 0; bit < 8; ++bit) of_bytes[i] ^= ((i >> bit) & 1U) != 0 ? of_bits[i / 256 * 8 + bit] : 0;
  }
  return of_bytes;
}();

std::uint64_t shifted(std::uint64_t crc) noexcept {
  std::uint32_t sum = 0;
  for (std::size_t i = 0; i < 4; ++i) sum ^= shifts[256 * i + ((crc >> (8 * i)) & 0xffU)];
  return sum;
}

std::uint64_t word_at(bytes_view data, std::size_t at) noexcept {
  std::uint64_t word = 0;
  std::memcpy(&word, data.data() + at, sizeof word);
  return word;
}

__attribute__((target("sse4.2"))) std::uint32_t crc32c_sse42(bytes_view data, std::uint32_t start) noexcept {
  std::uint64_t crc = ~start;
  std::size_t i = 0;
  for (; i + 3 * stretch <= data.size(); i += 3 * stretch) {
    std::uint64_t second = 0;
    std::uint64_t third = 0;
    for (std::size_t at = i; at < i + stretch; at += 8) {
      crc = _mm_crc32_u64(crc, word_at(data, at));
      second = _mm_crc32_u64(second, word_at(data, at + stretch));
      third = _mm_crc32_u64(third, word_at(data, at + 2 * stretch));
    }
    crc = shifted(shifted(crc) ^ second) ^ third;
  }
  for (; i + 8 <= data.size(); i += 8) crc = _mm_crc32_u64(crc, word_at(data, i));
  auto narrow = static_cast<std::uint32_t>(crc);
  for (; i < data.size(); ++i) narrow = _mm_crc32_u8(narrow, std::to_integer<unsigned char>(data[i]));
  return ~narrow;
}
#endif

}  // namespace

std::uint32_t crc32c_portable(bytes_view data, std::uint32_t start) noexcept {
  std::uint32_t crc = ~start;
  for (std::byte b : data) crc = table[(crc ^ std::to_integer<std::uint32_t>(b)) & 0xffU] ^ (crc >> 8U);
  return ~crc;
}

std::uint32_t crc32c(bytes_view data, std::uint32_t start) noexcept {
#if defined(__x86_64__)
  if (__builtin_cpu_supports("sse4.2")) return crc32c_sse42(data, start);
#endif
  return crc32c_portable(data, start);
}

}  // namespace artillery::detail
