#pragma once

#include <chrono>
#include <optional>

#include "artillery/clock.hpp"

namespace artillery::replication {

/// Detects that a virtual machine was paused. During a pause, the clock that leases use stands still, so an expired
/// lease still seems valid. The pause becomes visible when the wall clock is set forward.
class pause_watch {
public:
  /// Time that the wall clock may gain on the other clock between two calls, since it is corrected by small steps.
  static constexpr duration tolerance = std::chrono::milliseconds{50};

  /// Call this before a lease is used. `wall` is the time since 1970, read after `before` and before `after`. Returns
  /// true if more time has passed since the last call than the clock of the leases shows.
  [[nodiscard]] bool has_missed_time(time_point before, duration wall, time_point after) noexcept {
    const duration least = wall - after.time_since_epoch();
    const bool has_missed = ahead_ && least > *ahead_ + tolerance;
    ahead_ = wall - before.time_since_epoch();
    return has_missed;
  }

  /// Returns how far the wall clock was ahead at the last call, at most. Other threads can compare that with what they
  /// see.
  [[nodiscard]] duration lead() const noexcept { return ahead_.value_or(duration::max()); }

private:
  std::optional<duration> ahead_;  // maximum lead of the wall clock at the last call
};

}  // namespace artillery::replication
