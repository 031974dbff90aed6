#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>

#include "artillery/clock.hpp"
#include "replication/clock_margins.hpp"
#include "replication/model/reserved.hpp"
#include "replication/mutant.hpp"

namespace artillery::replication {

/// The time in which deadlines are stored. It runs with the clock of the head, which writes a reading into the log once
/// a second while anything can expire. The other replicas count from the arrival of that reading. A new head
/// subtracts what its clock may have gained on the former head's, so it erases nothing early. No wall clock is
/// involved. While all replicas are down, the time stands still.
class chain_clock {
public:
  static constexpr duration reading_interval = std::chrono::seconds{1};

  /// Returns the time, which is above 0. At other replicas than the head, it is an estimate.
  [[nodiscard]] duration time(time_point now) const noexcept { return noted_.time + since_noted(now); }
  /// Only at the head: returns the moment at which the clock shows `when`.
  [[nodiscard]] time_point moment_of(duration when) const noexcept {
    return noted_at_.value_or(time_point{}) + (when - noted_.time);
  }

  /// Call this with each view.
  void follow(bool is_head, std::uint64_t epoch, time_point now) noexcept {
    if (is_head == is_keeper_) return;
    noted_ = is_head ? clock_reading{epoch, time(now) - lead_max(now)} : reading(now);
    noted_at_ = now;
    is_keeper_ = is_head;
    next_reading_at_ = now;
  }

  /// A reading has entered this replica's log.
  void note(const clock_reading& reading, time_point now) noexcept {
    next_reading_at_ = now + reading_interval;
    if (is_keeper_) return;
    // A reading that was delayed says less than an earlier one. But a new head may be behind the former one.
    const duration known = noted_.time + on_slowest_clock(since_noted(now));
    noted_ = {reading.keeper, reading.keeper == noted_.keeper ? std::max(reading.time, known) : reading.time};
    noted_at_ = now;
  }

  [[nodiscard]] clock_reading reading(time_point now) const noexcept { return {noted_.keeper, time(now)}; }
  [[nodiscard]] time_point next_reading_at() const noexcept { return next_reading_at_; }

private:
  [[nodiscard]] duration since_noted(time_point now) const noexcept {
    return noted_at_ && *noted_at_ < now ? now - *noted_at_ : duration{0};
  }
  /// Returns how far the estimate may have been ahead of the head's time when the head last set a deadline. That was
  /// within `reading_interval` of its last reading. From then on, this clock is as good as the head's.
  [[nodiscard]] duration lead_max(time_point now) const noexcept {
    constexpr duration interval_here_max = reading_interval * 6 / 5;
    static_assert(on_slowest_clock(interval_here_max) >= reading_interval);
    const duration passed = std::min(since_noted(now), interval_here_max);
    return mutant(mutation::new_head_ignores_slew) ? duration{0} : passed - on_slowest_clock(passed);
  }

  clock_reading noted_{0, duration{1}};
  std::optional<time_point> noted_at_;
  time_point next_reading_at_{};
  bool is_keeper_ = false;
};

}  // namespace artillery::replication
