#pragma once

#include <optional>

#include "artillery/clock.hpp"

namespace artillery::detail {

/// Returns the moment `timeout` from now. Returns nothing if the clock cannot represent it: it never comes.
[[nodiscard]] constexpr std::optional<time_point> deadline_after(time_point now, duration timeout) noexcept {
  if (timeout >= time_point::max() - now) return std::nullopt;
  return now + timeout;
}

/// Returns the earliest of these moments. Those that are nothing never come.
template <class... Moments>
[[nodiscard]] constexpr std::optional<time_point> earlier_of(std::optional<time_point> first,
                                                             const Moments&... others) noexcept {
  const auto consider = [&first](const std::optional<time_point>& other) {
    if (other && (!first || *other < *first)) first = *other;
  };
  (consider(others), ...);
  return first;
}

}  // namespace artillery::detail
