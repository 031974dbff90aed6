#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "artillery/clock.hpp"

namespace artillery::replication {

/// Decides how long the head of a chain on disks collects writes before it passes them on as one batch. A batch costs
/// each replica a sync, and as much CPU time as four writes. The head waits for two reasons:
///
/// - **Clients that wait for their last write** will write again in a moment. If their writes fell into several
///   batches, each would wait until the disks have synced another batch first.
/// - **Commits take longer than they need to**, as when many chains share a disk and a processor. A small batch behind
///   an uncommitted one would then only wait in a queue, and lengthen it. So it waits here, for at least as long as
///   recent commits were late. A long link makes all commits slow, but none late, and keeps its pipelining.
///
/// A lone write waits for neither reason.
class write_gathering {
public:
  /// The records of the head that are not committed.
  struct open_records {
    std::uint64_t last_seq = 0;
    std::size_t count = 0;
    std::size_t weight = 0;
  };

  /// Call this at each flush. `sync_takes`: time that the disk needs for a batch. Returns false if all records should
  /// be passed on now.
  [[nodiscard]] bool holds(const open_records& open, duration sync_takes, time_point now) noexcept;
  /// Time at which `expire` should be called. A flush must follow.
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept { return until_; }
  void expire(time_point now) noexcept {
    if (until_ && *until_ <= now) until_.reset();
  }

private:
  /// The batch that is being collected.
  struct batch {
    time_point writers_until;  // end of the wait for the usual clients
    time_point queue_until;    // end of the wait of a small batch that began behind another one
    bool is_behind = false;    // an earlier batch is not committed
  };
  struct timed_batch {
    std::uint64_t last_seq = 0;
    time_point passed_at;
  };

  [[nodiscard]] duration queue_wait() const noexcept;
  void time_commit(const open_records& open, time_point now) noexcept;

  std::uint64_t passed_seq_ = 0;
  std::size_t writers_ = 0;  // about how many writes are open at a time
  std::optional<batch> batch_;
  std::optional<time_point> until_;

  std::optional<timed_batch> timed_;
  std::optional<duration> fastest_;  // time of a commit that meets no queue
  time_point timed_at_;              // when the last one was timed
  duration lateness_{};              // by which recent commits exceeded that time
};

}  // namespace artillery::replication
