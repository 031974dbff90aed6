#pragma once

#include <cstdint>
#include <utility>

#include "net/file/log_files.hpp"
#include "replication/chain/disk_usage.hpp"
#include "replication/storage/needed_segments.hpp"

namespace artillery::replication {

/// Measures the space of a log, and keeps its reserve. Thread safety: one call at a time.
class log_space {
public:
  explicit log_space(net::log_files& files) : files_{files}, reserve_{files.reserved()} {}

  /// Asks the system for the free space, and gives the reserve the size that it should have.
  [[nodiscard]] disk_usage measure(const needed_segments& log);
  /// The same after a group was written. Asks the system only after several small groups.
  [[nodiscard]] disk_usage wrote(std::uint64_t size, const needed_segments& log);
  /// The disk had no space for this many bytes. Frees a part of the reserve, since another program may take all that
  /// is free. Returns false if nothing is left.
  [[nodiscard]] bool release(std::uint64_t size);
  /// All unneeded files are gone. Returns whether that is news.
  [[nodiscard]] bool end_freeing() noexcept { return std::exchange(freeing_, 0) != 0; }

private:
  void adjust_reserve();

  net::log_files& files_;
  std::uint64_t reserve_;
  disk_usage last_;
  std::uint64_t freeing_ = 0;     // see `disk_usage`
  std::uint64_t unmeasured_ = 0;  // bytes since the system was asked
  std::uint64_t released_ = 0;    // at the last attempt of the group that waits
  bool is_exhausted_ = false;     // nothing counts as free, whatever the system reports: it does not report quotas
};

}  // namespace artillery::replication
