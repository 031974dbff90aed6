#pragma once

#if defined(__linux__)
#include <sched.h>
#endif
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>

namespace artillery::replication {

/// Number of stripes into which data that every reader changes is split, so that processors do not share it.
inline constexpr std::size_t reader_stripes = 8;

/// Returns the stripe that the calling thread should use now. If the thread moves to another processor meanwhile, the
/// result is still correct. It is only slower, since a cache line then travels between processors. From glibc 2.35 on,
/// this needs no system call: it reads the number from thread memory that the kernel keeps up to date.
[[nodiscard]] inline std::size_t reader_stripe() noexcept {
#if defined(__linux__)
  const int processor = ::sched_getcpu();
  return processor < 0 ? 0 : static_cast<std::size_t>(processor) % reader_stripes;
#else
  return 0;
#endif
}

/// Returns the number of stripes that are worth having on this machine: a power of two, at most `reader_stripes`.
[[nodiscard]] inline std::size_t useful_reader_stripes() noexcept {
  static const long processors = ::sysconf(_SC_NPROCESSORS_CONF);  // the call reads a file
  return processors < 1 ? reader_stripes
                        : std::min(reader_stripes, std::bit_ceil(static_cast<std::size_t>(processors)));
}

/// A counter that many threads increase, mostly without contention.
class striped_counter {
public:
  void add(std::uint64_t count) noexcept {
    stripes_[reader_stripe()].count.fetch_add(count, std::memory_order_relaxed);
  }
  [[nodiscard]] std::uint64_t sum() const noexcept {
    std::uint64_t all = 0;
    for (const stripe& one : stripes_) all += one.count.load(std::memory_order_relaxed);
    return all;
  }

private:
  struct alignas(64) stripe {
    std::atomic<std::uint64_t> count{0};
  };
  std::array<stripe, reader_stripes> stripes_;
};

}  // namespace artillery::replication
