#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>

#include "artillery/clock.hpp"
#include "base/state_hash.hpp"
#include "replication/views/rate_floor.hpp"

namespace artillery::replication {

/// Slows the writers for a learner that works, but would never catch up. The tail then acknowledges three records for
/// every four that the learner confirms. A late acknowledgement is always safe. Nobody waits for a learner that stalls.
/// The writers always keep their `rate_floor`, and are not slowed for a learner that stays far below it.
///
/// Throttling begins when the records for the learner exceed half of `backlog_bytes_max`, or when a learner with a
/// complete checkpoint gains nothing in 5 s. During a checkpoint, it ends at a quarter of the limit. A sole replica has
/// nobody to acknowledge to, and answers `busy` instead.
class write_throttle {
public:
  /// A record is held for at most twice this time, which is less than the default timeout of a write.
  static constexpr duration hold_period = std::chrono::milliseconds{1500};
  /// A learner that still receives a frame after this time has stalled.
  static constexpr duration frame_time_max = std::chrono::seconds{5};

  /// The state of the learner and the tail.
  struct facts {
    std::uint64_t commit = 0;     ///< of the tail
    std::uint64_t position = 0;   ///< newest record that the learner has confirmed
    std::uint64_t parts = 0;      ///< parts of a checkpoint that it has confirmed
    time_point receiving_at{};    ///< when it last reported that a long frame is arriving
    bool is_awaited = false;      ///< records are in flight to it
    bool is_healthy = false;      ///< its disk is fast, and it accepts connections
    bool falls_behind = false;    ///< begins the throttling
    bool has_recovered = false;   ///< ends it
    bool is_near = false;         ///< near enough for a promotion
    duration probation{};         ///< which then takes at least this long
    bool shares_writers = false;  ///< with other chains, which may already slow them
  };

  /// `stall_after`: the longest time for which writers wait for a learner that reports nothing.
  void update(const facts& seen, duration stall_after, time_point now) noexcept;

  /// Returns the newest record that may be acknowledged. Nothing if there is no limit.
  [[nodiscard]] std::optional<std::uint64_t> limit() const noexcept {
    return limit_ ? std::optional{std::max({*limit_, overdue_, floor_.assured()})} : std::nullopt;
  }
  [[nodiscard]] bool has_stalled(time_point now) const noexcept { return now < suspended_until_; }
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept { return deadline_; }
  void hash(detail::state_hash& into, time_point now) const;

private:
  struct sample {
    std::uint64_t commit = 0;
    std::uint64_t position = 0;
    time_point at{};
  };

  void watch_progress(const facts& seen, duration stall_after, time_point now) noexcept;
  void watch_writers(const facts& seen, time_point now) noexcept;
  void review(const facts& seen, time_point now) noexcept;
  void release_overdue(std::uint64_t commit, time_point now) noexcept;
  void release_to_idle_learner(std::uint64_t commit, time_point now) noexcept;

  facts before_;
  std::optional<time_point> updated_at_;
  rate_floor floor_;
  sample reviewed_;
  time_point futile_until_ = time_point::min();
  bool is_needed_ = false;
  std::optional<std::uint64_t> limit_;  // that the learner's progress allows
  std::uint64_t overdue_ = 0;           // newest record that was released for its age
  std::uint64_t timed_ = 0;             // a held record
  time_point timed_until_{};            // when it becomes overdue
  std::optional<time_point> deadline_;
  std::optional<time_point> ends_at_;  // for good, since the learner is near and still not promoted
  time_point confirmed_at_{};
  time_point progress_at_{};  // likewise, or a part of a frame has arrived
  time_point suspended_until_ = time_point::min();
  time_point release_at_ = time_point::min();
};

}  // namespace artillery::replication
