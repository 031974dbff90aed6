#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>

#include "base/random.hpp"
#include "sim/host_clock.hpp"

namespace artillery::sim {

/// The default of chrony's `maxslewrate`.
inline constexpr std::int32_t chrony_slew_ppm = 83'333;

/// Returns the rate of a clock in a run with slew. Only the extremes come close to the margins.
[[nodiscard]] inline std::int32_t draw_slew(detail::random& random) {
  constexpr std::array rates{-chrony_slew_ppm, -chrony_slew_ppm, 0, chrony_slew_ppm, chrony_slew_ppm};
  return rates.at(static_cast<std::size_t>(random.below(rates.size())));
}

/// The clock of a machine whose time service slews it back and forth. It gains `ppm` in one phase, and loses as much in
/// the next. So it stays within a second of the true time.
struct slewed_clock {
  static constexpr duration phase = std::chrono::seconds{12};

  std::int32_t ppm = 0;
  duration lost{};  ///< while its machine was paused; only without slew

  [[nodiscard]] std::int32_t ppm_at(time_point true_time) const noexcept {
    return true_time < cycle_of(true_time) + phase ? ppm : -ppm;
  }
  [[nodiscard]] time_point local(time_point true_time) const noexcept {
    host_clock clock;
    clock.drift(ppm, cycle_of(true_time));
    if (true_time - cycle_of(true_time) > phase) clock.drift(-ppm, cycle_of(true_time) + phase);
    return clock.local(true_time) - lost;
  }
  /// Returns the true time at which the clock reaches `local_time`.
  [[nodiscard]] time_point true_at(time_point local_time) const noexcept {
    if (local_time == time_point::max()) return local_time;
    if (ppm == 0) return local_time + lost;
    host_clock clock;
    clock.drift(ppm, cycle_of(local_time));
    if (const time_point turn = cycle_of(local_time) + phase; local_time > clock.local(turn)) clock.drift(-ppm, turn);
    return clock.true_at(local_time);
  }

private:
  /// Returns the start of the two phases. The clock shows the true time then.
  [[nodiscard]] static time_point cycle_of(time_point when) noexcept {
    return when - when.time_since_epoch() % (2 * phase);
  }
};

}  // namespace artillery::sim
