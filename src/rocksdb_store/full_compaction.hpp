#pragma once

#include <rocksdb/db.h>

#include <atomic>
#include <functional>
#include <system_error>
#include <thread>
#include <utility>

#include "base/threads.hpp"

namespace artillery {

/// Compacts a whole database on a thread of its own. Thread safety: one call at a time, except for `is_running`.
class full_compaction {
public:
  full_compaction() = default;
  full_compaction(const full_compaction&) = delete;
  full_compaction& operator=(const full_compaction&) = delete;
  ~full_compaction() { cancel(); }

  /// Does nothing while one runs, or if no thread can be started. That thread calls `succeeded`.
  void start(rocksdb::DB& db, std::function<void()> succeeded) {
    if (is_running_.exchange(true)) return;
    if (thread_.joinable()) thread_.join();
    db_ = &db;
    try {
      thread_ = detail::start_thread("artillery-store", [this, succeeded = std::move(succeeded)] {
        rocksdb::CompactRangeOptions options;
        options.exclusive_manual_compaction = false;
        options.allow_write_stall = true;
        if (db_->CompactRange(options, nullptr, nullptr).ok()) succeeded();
        is_running_ = false;
      });
    } catch (const std::system_error&) {
      is_running_ = false;
    }
  }

  void cancel() {
    if (!thread_.joinable()) return;
    db_->DisableManualCompaction();
    thread_.join();
    db_->EnableManualCompaction();
  }

  [[nodiscard]] bool is_running() const noexcept { return is_running_; }

private:
  rocksdb::DB* db_ = nullptr;
  std::atomic<bool> is_running_{false};
  std::thread thread_;
};

}  // namespace artillery
