#pragma once

#include <algorithm>
#include <cstdint>

#include "artillery/clock.hpp"

// Margins for clocks that a time service slews. The process that relies on a lease or a session shortens it. Those that
// wait for its end do not change their waits. So the margins also hold with older releases, and in every existing view.

namespace artillery::replication {

/// Largest error of a clock's rate that is always allowed for, in parts per million. By default, chrony slews by up to
/// 83,333, systemd-timesyncd by up to about 50,000, and ntpd by far less. The rest is for the oscillator.
inline constexpr std::uint32_t slew_ppm_max = 85'000;

/// Returns the least time that passes on any clock while `t` passes on another one: about 84 % of `t`.
[[nodiscard]] constexpr duration on_slowest_clock(duration t) noexcept {
  constexpr duration::rep slow = 1'000'000 - slew_ppm_max;
  constexpr duration::rep fast = 1'000'000 + slew_ppm_max;
  return t / fast * slow + t % fast * slow / fast;
}

/// Returns the last part of a lease, which its holder must not use. Gates allow only for the view's `drift_ppm`.
[[nodiscard]] constexpr duration lease_margin(duration length, std::uint32_t drift_ppm) noexcept {
  return drift_ppm >= slew_ppm_max ? duration{0} : length - on_slowest_clock(length);
}

/// Shortens `t`, so that a time measured on this replica's clock never exceeds `t` in real time. Allows for the view's
/// `drift_ppm` or for slew, whichever is more.
[[nodiscard]] constexpr duration shrink(duration t, std::uint32_t drift_ppm) noexcept {
  constexpr duration::rep million = 1'000'000;
  const duration::rep slow = million - std::max(drift_ppm, slew_ppm_max);
  return t / million * slow + t % million * slow / million;
}

}  // namespace artillery::replication
