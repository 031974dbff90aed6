#pragma once

#include <rocksdb/listener.h>
#include <rocksdb/status.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <system_error>
#include <utility>

namespace artillery {

/// RocksDB has no code of its own for a used-up quota.
[[nodiscard]] inline bool is_disk_full(const rocksdb::Status& status) {
  return status.IsNoSpace() ||
         (status.IsIOError() && status.ToString().ends_with(std::generic_category().message(EDQUOT)));
}

/// Follows the flushes and compactions of a database, and keeps their errors for the thread that writes.
///
/// It hides a full disk from RocksDB, whose own recovery can lose a scheduled flush, and then waits for it for ever.
/// So no call may wait for a flush inside RocksDB: wait here instead.
class background_jobs final : public rocksdb::EventListener {
public:
  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* error) override {
    using enum rocksdb::BackgroundErrorReason;
    const bool is_full = is_disk_full(*error);
    const std::lock_guard guard{mutex_};
    (is_full && reason == kCompaction ? compaction_error_ : error_) = *error;
    if (is_full && (reason == kCompaction || reason == kFlush || reason == kFlushNoWAL)) {
      *error = rocksdb::Status::OK();
    } else if (is_full) {  // only `Resume` replaces a manifest
      *error = {rocksdb::Status::NoSpace(error->ToString()), rocksdb::Status::kHardError};
    }
    changed_.notify_all();
  }
  void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason /*reason*/, rocksdb::Status /*error*/,
                            bool* is_automatic) override {
    *is_automatic = false;
  }
  void OnFlushCompleted(rocksdb::DB* /*db*/, const rocksdb::FlushJobInfo& /*job*/) override { changed_.notify_all(); }
  void OnTableFileCreated(const rocksdb::TableFileCreationInfo& file) override {
    if (file.reason == rocksdb::TableFileCreationReason::kCompaction) compacted_ += file.file_size;
  }
  void OnCompactionCompleted(rocksdb::DB* /*db*/, const rocksdb::CompactionJobInfo& job) override {
    compacted_ = 0;
    ++compactions_;
    const std::lock_guard guard{mutex_};
    if (job.status.ok()) compaction_error_ = {};
    changed_.notify_all();
  }

  /// Waits until a job ends, for 10 ms at most. Returns `error()`.
  [[nodiscard]] rocksdb::Status wait() {
    std::unique_lock guard{mutex_};
    if (error_.ok()) changed_.wait_for(guard, poll_interval);
    return error_;
  }
  /// Like `wait`, but also waits after an error.
  void pause() {
    std::unique_lock guard{mutex_};
    changed_.wait_for(guard, poll_interval);
  }
  /// Returns the last error, other than that of a compaction without space.
  [[nodiscard]] rocksdb::Status error() const {
    const std::lock_guard guard{mutex_};
    return error_;
  }
  void clear_error() {
    const std::lock_guard guard{mutex_};
    error_ = {};
  }
  /// RocksDB retries a compaction without space each second.
  [[nodiscard]] rocksdb::Status take_compaction_error() {
    const std::lock_guard guard{mutex_};
    return std::exchange(compaction_error_, {});
  }
  /// Returns the size of the files that the compaction in progress has written.
  [[nodiscard]] std::uint64_t compacted() const noexcept { return compacted_; }
  /// Returns how many compactions have ended. Each counts just before it deletes its inputs.
  [[nodiscard]] std::uint64_t compactions() const noexcept { return compactions_; }

private:
  static constexpr std::chrono::milliseconds poll_interval{10};

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  rocksdb::Status error_;
  rocksdb::Status compaction_error_;
  std::atomic<std::uint64_t> compacted_{0};
  std::atomic<std::uint64_t> compactions_{0};
};

}  // namespace artillery
