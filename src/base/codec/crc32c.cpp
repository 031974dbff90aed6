#include "base/codec/crc32c.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <utility>

// ARTILLERY_CRC_FEATURE is the compiler's name for the instruction, if the processor may have one.
#if defined(__x86_64__)
#include <nmmintrin.h>
#define ARTILLERY_CRC_FEATURE "sse4.2"
#elif defined(__aarch64__) && defined(__linux__)
#include <arm_acle.h>
#include <sys/auxv.h>
#define ARTILLERY_CRC_FEATURE "+crc"
#endif

namespace artillery::detail {
namespace {

/// `tables[n][b]`: what the byte b adds to a checksum if n zeros follow it.
constexpr auto tables = [] {
  std::array<std::array<std::uint32_t, 256>, 8> made{};
  for (std::uint32_t byte = 0; byte < 256; ++byte) {
    std::uint32_t crc = byte;
    for (auto& table : made) {
      for (int bit = 0; bit < 8; ++bit) crc = (crc & 1U) != 0 ? (crc >> 1U) ^ 0x82f63b78U : crc >> 1U;
      table[byte] = crc;
    }
  }
  return made;
}();

/// The first byte is the lowest.
std::uint64_t word_at(bytes_view data, std::size_t at) noexcept {
  std::uint64_t word = 0;
  std::memcpy(&word, data.data() + at, sizeof word);
  return std::endian::native == std::endian::little ? word : __builtin_bswap64(word);
}

#if defined(ARTILLERY_CRC_FEATURE)
#if defined(__x86_64__)
bool has_instruction() noexcept {
  return __builtin_cpu_supports("sse4.2");
}
[[gnu::target(ARTILLERY_CRC_FEATURE)]] std::uint64_t add_word(std::uint64_t crc, std::uint64_t word) noexcept {
  return _mm_crc32_u64(crc, word);
}
[[gnu::target(ARTILLERY_CRC_FEATURE)]] std::uint32_t add_byte(std::uint32_t crc, std::byte next) noexcept {
  return _mm_crc32_u8(crc, std::to_integer<std::uint8_t>(next));
}
#else
bool has_instruction() noexcept {
  static const bool has_it = (::getauxval(AT_HWCAP) & HWCAP_CRC32) != 0;
  return has_it;
}
[[gnu::target(ARTILLERY_CRC_FEATURE)]] std::uint64_t add_word(std::uint64_t crc, std::uint64_t word) noexcept {
  return __crc32cd(static_cast<std::uint32_t>(crc), word);
}
[[gnu::target(ARTILLERY_CRC_FEATURE)]] std::uint32_t add_byte(std::uint32_t crc, std::byte next) noexcept {
  return __crc32cb(crc, std::to_integer<std::uint8_t>(next));
}
#endif

// The instruction takes up to three cycles, but one can begin in each cycle. So long data is read in three stretches
// of this size at once. Each is a page, since the processor prefetches only one stream within a page.
constexpr std::size_t stretch = 4096;
// Likewise for data that is shorter than three pages, such as most values.
constexpr std::size_t short_stretch = 128;
constexpr std::size_t line_size = 64;

/// For each bit of a checksum: what it becomes if `length` zeros follow. Checksums are linear, so the shifts for
/// twice as many zeros follow from applying the shifts to themselves. `length` must be a power of two.
constexpr std::array<std::uint32_t, 32> make_shifts(std::size_t length) {
  std::array<std::uint32_t, 32> made{};
  for (unsigned bit = 0; bit < made.size(); ++bit) made[bit] = tables[0][(1U << bit) & 0xffU] ^ (1U << bit >> 8U);
  for (std::size_t zeros = 1; zeros < length; zeros *= 2) {
    const auto half = made;
    for (std::uint32_t& each : made) {
      const std::uint32_t before = std::exchange(each, 0);
      for (unsigned bit = 0; bit < half.size(); ++bit) each ^= ((before >> bit) & 1U) != 0 ? half[bit] : 0;
    }
  }
  return made;
}

/// The same for each value of each of its four bytes.
using shift_table = std::array<std::uint32_t, std::size_t{4} * 256>;
constexpr shift_table make_shift_table(std::size_t length) {
  const auto of_bits = make_shifts(length);
  shift_table of_bytes{};
  for (std::size_t i = 0; i < of_bytes.size(); ++i) {
    for (std::size_t bit = 0; bit < 8; ++bit) of_bytes[i] ^= ((i >> bit) & 1U) != 0 ? of_bits[i / 256 * 8 + bit] : 0;
  }
  return of_bytes;
}
constexpr shift_table long_shifts = make_shift_table(stretch);
constexpr shift_table short_shifts = make_shift_table(short_stretch);

std::uint64_t shifted(const shift_table& shifts, std::uint64_t crc) noexcept {
  std::uint32_t sum = 0;
#pragma GCC unroll 4
  for (std::size_t i = 0; i < 4; ++i) sum ^= shifts[256 * i + ((crc >> (8 * i)) & 0xffU)];
  return sum;
}

[[gnu::target(ARTILLERY_CRC_FEATURE)]] std::uint32_t crc32c_by_instruction(bytes_view data,
                                                                           std::uint32_t start) noexcept {
  std::uint64_t crc = ~start;
  for (; data.size() >= 3 * stretch; data = data.subspan(3 * stretch)) {
    std::uint64_t second = 0;
    std::uint64_t third = 0;
    // Long data is seldom in a near cache, and the processor does not prefetch across pages.
    const std::byte* const next = data.data() + std::min(3 * stretch, data.size() - 3 * stretch);
    for (std::size_t line = 0; line < stretch; line += line_size) {
      for (std::size_t i = 0; i < 3; ++i) __builtin_prefetch(next + i * stretch + line);
#pragma GCC unroll 8
      for (std::size_t at = line; at < line + line_size; at += 8) {
        crc = add_word(crc, word_at(data, at));
        second = add_word(second, word_at(data, at + stretch));
        third = add_word(third, word_at(data, at + 2 * stretch));
      }
    }
    crc = shifted(long_shifts, shifted(long_shifts, crc) ^ second) ^ third;
  }
  for (; data.size() >= 3 * short_stretch; data = data.subspan(3 * short_stretch)) {
    std::uint64_t second = 0;
    std::uint64_t third = 0;
#pragma GCC unroll 16
    for (std::size_t at = 0; at < short_stretch; at += 8) {
      crc = add_word(crc, word_at(data, at));
      second = add_word(second, word_at(data, at + short_stretch));
      third = add_word(third, word_at(data, at + 2 * short_stretch));
    }
    crc = shifted(short_shifts, shifted(short_shifts, crc) ^ second) ^ third;
  }
  for (; data.size() >= 8; data = data.subspan(8)) crc = add_word(crc, word_at(data, 0));
  auto narrow = static_cast<std::uint32_t>(crc);
  for (const std::byte each : data) narrow = add_byte(narrow, each);
  return ~narrow;
}
#endif

}  // namespace

std::uint32_t crc32c_portable(bytes_view data, std::uint32_t start) noexcept {
  std::uint32_t crc = ~start;
  for (; data.size() >= 8; data = data.subspan(8)) {
    const std::uint64_t word = word_at(data, 0) ^ std::exchange(crc, 0);
#pragma GCC unroll 8
    for (std::size_t i = 0; i < 8; ++i) crc ^= tables[7 - i][(word >> (8 * i)) & 0xffU];
  }
  for (const std::byte each : data) crc = tables[0][(crc ^ std::to_integer<std::uint32_t>(each)) & 0xffU] ^ (crc >> 8U);
  return ~crc;
}

std::uint32_t crc32c(bytes_view data, std::uint32_t start) noexcept {
#if defined(ARTILLERY_CRC_FEATURE)
  if (has_instruction()) return crc32c_by_instruction(data, start);
#endif
  return crc32c_portable(data, start);
}

}  // namespace artillery::detail
