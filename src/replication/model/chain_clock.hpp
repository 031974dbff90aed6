#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "artillery/clock.hpp"
#include "replication/model/reserved.hpp"
#include "replication/reads/local_read.hpp"

namespace artillery::replication {

/// The time in which deadlines are stored. It runs with the clock of the head, which writes a reading into the log once
/// a second while anything can expire. The other replicas count from the arrival of that reading, and allow for drift.
/// So their time is never ahead of the head's, and a new head erases nothing early. No wall clock is involved. While
/// all replicas are down, the time stands still.
class chain_clock {
public:
  static constexpr duration reading_interval = std::chrono::seconds{1};

  /// Returns the time, which is above 0.
  [[nodiscard]] duration time(time_point now) const noexcept {
    if (!noted_at_ || now < *noted_at_) return noted_.time;
    const duration passed = now - *noted_at_;
    return noted_.time + (is_keeper_ ? passed : std::max(shrink(passed, 2 * drift_ppm_), duration{0}));
  }
  /// Only at the head: returns the moment at which the clock shows `when`.
  [[nodiscard]] time_point moment_of(duration when) const noexcept {
    return noted_at_.value_or(time_point{}) + (when - noted_.time);
  }

  /// Call this with each view.
  void follow(bool is_head, std::uint64_t epoch, std::uint32_t drift_ppm, time_point now) noexcept {
    drift_ppm_ = drift_ppm;
    if (is_head == is_keeper_) return;
    noted_ = {is_head ? epoch : noted_.keeper, time(now)};
    noted_at_ = now;
    is_keeper_ = is_head;
    next_reading_at_ = now;
  }

  /// A reading has entered this replica's log.
  void note(const clock_reading& reading, time_point now) noexcept {
    next_reading_at_ = now + reading_interval;
    // A reading that was delayed says less than an earlier one. But a new head may be behind the former one.
    if (is_keeper_ || (reading.keeper == noted_.keeper && reading.time <= time(now))) return;
    noted_ = reading;
    noted_at_ = now;
  }

  [[nodiscard]] clock_reading reading(time_point now) const noexcept { return {noted_.keeper, time(now)}; }
  [[nodiscard]] time_point next_reading_at() const noexcept { return next_reading_at_; }

private:
  clock_reading noted_{0, duration{1}};
  std::optional<time_point> noted_at_;
  time_point next_reading_at_{};
  std::uint32_t drift_ppm_ = 0;
  bool is_keeper_ = false;
};

}  // namespace artillery::replication
