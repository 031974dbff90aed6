#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "artillery/clock.hpp"

namespace artillery::replication {

/// Measures how far one counter is behind another, in time. A round notes the leading counter, and ends when the other
/// one reaches that value.
class lag_meter {
public:
  lag_meter() = default;
  /// The first round begins when the leading counter leaves this value.
  explicit lag_meter(std::uint64_t leading) noexcept : target_{leading} {}

  /// `has_reached`: whether the following counter has reached `target()`.
  void update(bool has_reached, std::uint64_t leading, time_point now) noexcept {
    if (began_ && has_reached) {
      round_ = now - *began_;
      began_.reset();
    }
    if (began_ || leading == target_) return;
    began_ = now;
    target_ = leading;
  }
  [[nodiscard]] std::uint64_t target() const noexcept { return target_; }
  /// Returns the length of the last round, or of the current one if that is longer. Nothing until a round has ended.
  [[nodiscard]] std::optional<duration> lag(time_point now) const noexcept {
    return round_ ? std::optional{std::max(*round_, now - began_.value_or(now))} : std::nullopt;
  }
  [[nodiscard]] bool is_below(duration limit, time_point now) const noexcept {
    return lag(now).value_or(limit) < limit;
  }

private:
  std::uint64_t target_ = 0;
  std::optional<time_point> began_;
  std::optional<duration> round_;
};

}  // namespace artillery::replication
