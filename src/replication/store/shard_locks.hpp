#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <span>
#include <thread>

#include "replication/store/reader_stripe.hpp"
#include "replication/store/record_pages.hpp"

// The locks with which the readers and the writer of a `memory_store` exclude each other.

namespace artillery::replication::memory {

inline constexpr std::size_t shards_bits = 8;
inline constexpr std::size_t shards_count = std::size_t{1} << shards_bits;

class spin_lock {
public:
  void lock() noexcept {
    while (held_.exchange(true, std::memory_order_acquire)) wait();
  }
  void unlock() noexcept { held_.store(false, std::memory_order_release); }

private:
  /// The lock is held for tens of nanoseconds. If it takes longer, the thread that holds it is not running.
  void wait() const noexcept {
    for (int spins = 0; held_.load(std::memory_order_relaxed); ++spins) {
      if (spins >= 100) std::this_thread::yield();
#if defined(__x86_64__)
      __builtin_ia32_pause();
#elif defined(__aarch64__)
      asm volatile("isb");  // NOLINT(hicpp-no-assembler): takes about as long; `yield` takes no time on most cores
#endif
    }
  }

  std::atomic<bool> held_{false};
};

/// The locks of all shards. Each shard has one lock per stripe of readers. A reader takes the lock of its processor's
/// stripe, so that the cache line it changes stays with that processor. The writer takes all of them.
class striped_locks {
public:
  [[nodiscard]] spin_lock& of_reader(std::size_t shard) noexcept {
    return stripes_[reader_stripe() & (used_ - 1)].locks[shard];
  }
  void lock_all(std::size_t shard) noexcept {
    for (stripe& each : std::span{stripes_}.first(used_)) each.locks[shard].lock();
  }
  void unlock_all(std::size_t shard) noexcept {
    for (stripe& each : std::span{stripes_}.first(used_)) each.locks[shard].unlock();
  }

private:
  struct alignas(cache_line) stripe {
    std::array<spin_lock, shards_count> locks;
  };
  std::size_t used_ = useful_reader_stripes();
  std::array<stripe, reader_stripes> stripes_;
};

class reading {
public:
  reading(striped_locks& locks, std::size_t shard) noexcept : lock_{locks.of_reader(shard)} { lock_.lock(); }
  reading(const reading&) = delete;
  reading& operator=(const reading&) = delete;
  ~reading() { lock_.unlock(); }

private:
  spin_lock& lock_;
};

/// Excludes the readers of all shards.
class writing_all {
public:
  explicit writing_all(striped_locks& locks) noexcept : locks_{locks} {
    for (std::size_t shard = 0; shard < shards_count; ++shard) locks_.lock_all(shard);
  }
  writing_all(const writing_all&) = delete;
  writing_all& operator=(const writing_all&) = delete;
  ~writing_all() {
    for (std::size_t shard = 0; shard < shards_count; ++shard) locks_.unlock_all(shard);
  }

private:
  striped_locks& locks_;
};

class writing {
public:
  writing(striped_locks& locks, std::size_t shard) noexcept : locks_{locks}, shard_{shard} { locks_.lock_all(shard_); }
  writing(const writing&) = delete;
  writing& operator=(const writing&) = delete;
  ~writing() { locks_.unlock_all(shard_); }

private:
  striped_locks& locks_;
  std::size_t shard_;
};

}  // namespace artillery::replication::memory
