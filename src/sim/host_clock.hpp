#pragma once

#include <algorithm>
#include <cstdint>

#include "artillery/clock.hpp"

namespace artillery::sim {

/// A host's clock. It shows the true time until it drifts or stops. It never jumps.
class host_clock {
public:
  [[nodiscard]] time_point local(time_point true_time) const noexcept {
    return is_true_ ? true_time : drifted(true_time);
  }
  /// Returns the first true time at which this clock shows `local_time` or later. Timers fire at that time.
  [[nodiscard]] time_point true_at(time_point local_time) const noexcept {
    return is_true_ ? local_time : reached(local_time);
  }
  /// From `true_now` on, the clock gains `ppm` millionths.
  void drift(std::int32_t ppm, time_point true_now) noexcept {
    base_local_ = local(true_now);
    base_true_ = std::max(base_true_, true_now);
    ppm_ = ppm;
    is_true_ = ppm == 0 && base_local_ == base_true_;
  }
  /// The clock stands still for `length`, or until an earlier stop ends.
  void stop(time_point true_now, duration length) noexcept {
    base_local_ = local(true_now);
    base_true_ = std::max(base_true_, true_now + length);
    stopped_until_ = base_true_;
    is_true_ = false;
  }

private:
  static constexpr std::int64_t million = 1'000'000;
  /// Longer than any run. A later deadline means "never", and is not converted.
  static constexpr duration never = std::chrono::hours{24 * 365 * 100};

  [[nodiscard]] time_point drifted(time_point true_time) const noexcept {
    if (true_time < stopped_until_) return base_local_;
    const std::int64_t elapsed = (true_time - base_true_).count();
    // Calculated in two parts, since the whole product would overflow after some months.
    const std::int64_t gained = elapsed / million * ppm_ + elapsed % million * ppm_ / million;
    return base_local_ + duration{elapsed + gained};
  }
  [[nodiscard]] time_point reached(time_point local_time) const noexcept {
    if (local_time.time_since_epoch() > never) return time_point::max();
    if (local_time <= base_local_) return base_true_;  // also for the lowest possible time, which means "at once"
    const duration wanted = local_time - base_local_;
    const std::int64_t rate = million + ppm_;
    time_point guess = base_true_ + wanted / rate * million + wanted % rate * million / rate;
    // The guess is wrong only by the rounding of `drifted` and of the division: by a few nanoseconds at most.
    while (drifted(guess) < local_time) guess += local_time - drifted(guess);
    while (drifted(guess - duration{1}) >= local_time) guess -= duration{1};
    return guess;
  }

  bool is_true_ = true;
  std::int32_t ppm_ = 0;
  time_point base_true_{};
  time_point base_local_{};
  time_point stopped_until_ = time_point::min();
};

}  // namespace artillery::sim
