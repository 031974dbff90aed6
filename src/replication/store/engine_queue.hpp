#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "artillery/clock.hpp"
#include "replication/chain/durability.hpp"
#include "replication/store/engine_buffer.hpp"

namespace artillery::replication {

/// Decides when the batches of an `engine_buffer` are written, one at a time. The driver writes them with
/// `engine_buffer::write`, elsewhere, and reports the end.
class engine_queue {
public:
  /// `disk`: takes what the replica keeps in its log.
  engine_queue(engine_buffer& from, std::function<void(const kept_item&)> disk)
      : buffer_{from}, disk_{std::move(disk)} {}

  /// Passes on what the core keeps. The engine must have a checkpoint on disk before the log says that it is complete.
  /// So the end of a checkpoint waits, and everything after it, unless the replica drops all of that.
  /// Likewise, the first record of a log waits until the engine has durably dropped its earlier objects.
  void keep(const kept_item& what);
  /// Calls `done` once the engine has everything on disk up to `newest`, the newest committed record. The engine waits
  /// until that record is in the log on disk. `done` is not called if the store is cleared before.
  void sync(const version& newest, std::function<void()> done);

  /// Call this after each step. Returns a batch to be written now; null if there is none. `newest`: see
  /// `engine_buffer::end_step`. `may_have`: see `core::engine_may_have`.
  [[nodiscard]] std::shared_ptr<const engine_buffer::batch> end_step(const version& newest,
                                                                     std::optional<std::uint64_t> may_have,
                                                                     time_point now);
  /// Makes the open batch due, unless one is being written. Call this before `end_step`.
  void hurry(const version& newest) {
    if (writing_ == nullptr) buffer_.end_batch_early(newest);
  }
  /// Returns a record up to which a direct read of the engine reflects all records, if one is known. `committed`: the
  /// newest committed record of a replica that serves.
  [[nodiscard]] std::optional<std::uint64_t> reached(std::uint64_t committed) const noexcept;
  /// The batch was written.
  void written();
  /// The batch was not written, because the disk is full. `end_step` returns it again later.
  void disk_is_full(time_point now);
  /// The write has met damage. It is retried, and has no effect once a new copy has begun.
  void retry_later(time_point now);

  /// Whether the last attempt to write a batch failed for want of space.
  [[nodiscard]] bool is_disk_full() const noexcept { return is_full_; }
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;

private:
  engine_buffer& buffer_;
  std::function<void(const kept_item&)> disk_;
  bool has_checkpoint_ = false;                          // the log begins with a checkpoint
  version base_;                                         // of the last checkpoint
  std::vector<kept_item> held_;                          // the end of a checkpoint, and what follows
  std::uint64_t holds_ = 0;                              // how often something was held
  std::shared_ptr<const engine_buffer::batch> writing_;  // null: none
  std::uint64_t written_ = 0;                            // newest record of the last batch that was written
  std::uint64_t written_in_ = 0;                         // its `life`
  bool is_full_ = false;                                 // the disk
  std::optional<time_point> again_at_;                   // if it is: when to try again
  std::vector<std::function<void()>> waiting_;           // for the next batch, which is then synced
  std::vector<std::function<void()>> synced_;            // for the batch that is being written
};

}  // namespace artillery::replication
