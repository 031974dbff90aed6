#pragma once

#include <asio/any_io_executor.hpp>
#include <cstdint>
#include <exception>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "replication/io/copier.hpp"
#include "replication/io/space_account.hpp"
#include "replication/storage/io/chain_disk.hpp"
#include "replication/store/engine_loader.hpp"
#include "replication/store/engine_queue.hpp"

namespace artillery::replication {

/// Writes batches to the engine of the user's store, on another thread. The engine keeps the objects on disk, and the
/// replica's log only what is newer. Hold the driver's mutex for each call on the strand that reaches the engine.
class engine_writer {
public:
  /// Called on the other thread after each write, with null after a success. Pass the argument to `end_write`.
  using write_handler = std::function<void(const std::exception_ptr&)>;
  struct write_outcome {
    bool is_full = false;  ///< the disk; the write is repeated later
    std::string text;      ///< of the exception
  };

  /// `buffer` is null if the store has no engine.
  engine_writer(engine_buffer* buffer, asio::any_io_executor writes_on)
      : buffer_{buffer}, worker_{std::move(writes_on)} {}

  [[nodiscard]] bool has_engine() const noexcept { return buffer_ != nullptr; }
  /// Returns the engine, for the log to save its objects.
  [[nodiscard]] std::weak_ptr<const engine> share() const noexcept { return buffer_->share(); }
  /// Returns the store into which the log must be read before `join`.
  [[nodiscard]] dry_store store_for_log() const noexcept {
    return dry_store{has_engine() ? &buffer_->behind() : nullptr};
  }
  /// Checks at the start whether the engine and the log in the directory `where` belong together. If the log was
  /// written without the engine, fills the engine from it. Runs on the thread that reads.
  [[nodiscard]] disk_problem join(chain_disk& disk, const dry_store& of_log, const std::string& where,
                                  bool was_set_aside, const chain_disk::progress& on_progress);
  /// Returns the engine's newest record, if the log has none.
  [[nodiscard]] const version& only_in_engine() const noexcept { return only_in_engine_; }
  /// Sets an engine aside that is too damaged to start with this log, and passes the cause to `report`. Without
  /// `may_replace`, the damage is a problem. Call it before `join`, on the same thread.
  [[nodiscard]] disk_problem check_for_damage(const restored& found, bool may_replace,
                                              const std::function<void(const std::string&)>& report);

  /// Call this after the disk was read, since that changes the buffer on another thread.
  void begin(std::function<void(const kept_item&)> to_disk, write_handler on_written);
  /// Returns null before `begin`.
  [[nodiscard]] engine_queue* queue() noexcept { return queue_ ? &*queue_ : nullptr; }
  /// Starts the next write, if one is due. See `engine_queue::end_step`.
  void write(const version& newest, std::optional<std::uint64_t> may_have, time_point now);
  [[nodiscard]] write_outcome end_write(const std::exception_ptr& failure);
  [[nodiscard]] bool is_writing() const noexcept { return is_writing_; }
  /// Adds the engine to a measurement of the log's disk.
  void add_to(disk_usage& usage, const space_account& disk, time_point now);
  void reclaim_after_sync() noexcept { buffer_->reclaim_after_sync(); }
  /// Returns the engine's error while it waits for space.
  [[nodiscard]] const std::string& lack_of_space() const noexcept { return lack_of_space_; }
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept {
    return queue_ ? queue_->next_deadline() : std::nullopt;
  }
  /// Waits for the other thread. Call this without the mutex.
  void stop() noexcept { worker_.stop(); }

private:
  engine_buffer* const buffer_;
  version only_in_engine_;
  std::optional<engine_queue> queue_;
  write_handler on_written_;
  bool is_writing_ = false;
  std::string lack_of_space_;
  std::optional<engine_space> space_;
  time_point space_valid_until_ = time_point::min();
  copier worker_;  // last, since its work uses the other members
};

}  // namespace artillery::replication
