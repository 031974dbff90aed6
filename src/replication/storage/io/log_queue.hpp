#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "replication/storage/io/chain_disk.hpp"
#include "replication/storage/io/log_space.hpp"
#include "replication/storage/io/log_writer.hpp"

namespace artillery::replication {

/// The items that wait for the disk. One thread adds items, and another one writes them, step by step.
class log_queue {
public:
  /// A group above this size takes no more items.
  static constexpr std::size_t group_size_max = std::size_t{8} << 20U;

  explicit log_queue(chain_disk::events on) : on_{std::move(on)} {}

  /// See `chain_disk::use_engine`. Saving its objects ends early once `is_ending` is set.
  void use_engine(std::weak_ptr<const engine> objects, const std::atomic<bool>& is_ending);
  /// Call it before anything that follows.
  void open(std::unique_ptr<net::log_files> files, std::string path, const chain_disk::meaning& meant, log_end from);

  /// Unlocks the directory. Nothing may be called afterwards.
  void close() noexcept {
    writer_.reset();
    space_.reset();
    files_.reset();
  }

  // --- on the thread that adds items ---
  void keep(const kept_item& what);
  void flush();
  void ask_usage();

  // --- on the thread that writes ---
  enum class next : std::uint8_t {
    step,  // call `step` again
    wait,  // nothing is to be done until the next `flush`
    retry  // the disk is full: wait before the next step
  };
  /// Writes what waits, up to the size of a group. If nothing waits, removes a file that is no longer needed.
  [[nodiscard]] next step() noexcept;
  /// Whether items wait that were flushed, or a measurement was asked for.
  [[nodiscard]] bool has_work() const;

  // --- on any thread ---
  [[nodiscard]] std::uint64_t bytes_since_copy() const noexcept { return since_copy_.load(std::memory_order_relaxed); }
  [[nodiscard]] std::uint64_t copy_bytes() const noexcept { return copied_.load(std::memory_order_relaxed); }
  [[nodiscard]] std::uint64_t bytes_waiting() const noexcept { return waiting_bytes_.load(std::memory_order_relaxed); }
  [[nodiscard]] disk_usage usage() const;

private:
  struct waiting_group {
    log_group items;
    group_summary summary;
    std::optional<kept_item> order;  // to save something before the group is written
  };

  [[nodiscard]] next write_next();
  [[nodiscard]] next wait_for_room(std::error_code error);
  void publish(const disk_usage& usage);
  void answer_usage();
  bool remove_unneeded(std::uint64_t written);
  [[nodiscard]] bool take_group();
  [[nodiscard]] log_writer::result save();
  [[nodiscard]] log_group new_group();
  void drop_group();
  void measure() noexcept;
  void fail(std::error_code error);
  [[nodiscard]] disk_problem describe(std::error_code error, const std::string& what) const;

  chain_disk::events on_;
  std::string path_;
  std::unique_ptr<net::log_files> files_;

  mutable std::mutex mutex_;
  std::deque<waiting_group> waiting_;  // the last one takes new items
  std::size_t usual_size_ = 0;         // of the last group
  std::optional<log_group> spare_;     // its memory is used again
  bool is_flushed_ = false;
  bool has_failed_ = false;
  disk_usage usage_;

  // Only for the thread that writes.
  std::optional<engine_saver> engine_;
  std::optional<log_writer> writer_;
  std::optional<log_space> space_;
  std::optional<waiting_group> current_;
  std::uint64_t synced_ = 0;
  bool is_full_ = false;

  std::atomic<std::uint64_t> since_copy_{0};
  std::atomic<std::uint64_t> copied_{0};
  std::atomic<std::uint64_t> waiting_bytes_{0};
  std::atomic<bool> is_usage_asked_{false};
};

}  // namespace artillery::replication
