#pragma once

#include <chrono>
#include <optional>

#include "artillery/clock.hpp"

namespace artillery::replication {

/// Decides at the tail whether a learner's disk is fast enough that writers may wait for it.
/// That is any disk that the chain would accept: a recent sync took less than `freeze_max`, or three times the tail's.
/// A chain that lacks copies accepts any disk.
class learner_disk {
public:
  /// Sets the longest sync that counts as fast.
  void set_limit(duration limit) noexcept { limit_ = limit; }
  /// Takes `learner_position::sync_time`. One recent fast sync suffices, since some slow ones are normal during a copy.
  void report(std::optional<duration> sync_time, time_point now) noexcept {
    constexpr duration lately = std::chrono::seconds{2};
    if (sync_time && *sync_time < limit_) {
      sync_time_ = *sync_time;
      fast_until_ = now + lately;
    }
    is_fast_ = now < fast_until_;
    last_sync_ = sync_time.value_or(last_sync_);
  }

  [[nodiscard]] bool is_fast() const noexcept { return is_fast_; }
  /// How long its last fast sync took.
  [[nodiscard]] duration sync_time() const noexcept { return sync_time_; }
  [[nodiscard]] duration last_sync() const noexcept { return last_sync_; }

private:
  duration limit_{};
  duration sync_time_{};
  duration last_sync_{};
  time_point fast_until_ = time_point::min();
  bool is_fast_ = false;
};

}  // namespace artillery::replication
