#pragma once

#include <chrono>
#include <cstdint>

namespace artillery {

/// The clock that all protocols use. It counts the nanoseconds of CLOCK_BOOTTIME, including the time for which the
/// machine is suspended.
///
/// `std::chrono::steady_clock` stops while the machine is suspended, so a lease measured by it could last too long.
/// Protocol cores never call `now()`: their drivers read the clock and pass the time to the core. Thread safety:
/// `now()` may be called from any thread. `now()` makes no system call if the kernel provides a vDSO.
struct clock {
  /// @{
  /// The members that the standard library requires of a clock.
  using duration = std::chrono::nanoseconds;
  using rep = duration::rep;
  using period = duration::period;
  using time_point = std::chrono::time_point<clock>;
  static constexpr bool is_steady = true;
  /// @}

  /// Returns the time since the machine booted. Times of different machines cannot be compared.
  [[nodiscard]] static time_point now() noexcept;
};

/// A length of time in nanoseconds. Durations such as `std::chrono::seconds` convert to it.
using duration = clock::duration;
/// A reading of `artillery::clock`, which is not a time of day.
using time_point = clock::time_point;

}  // namespace artillery
