#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "artillery/clock.hpp"
#include "base/state_hash.hpp"

namespace artillery::replication {

/// Measures the rate of writers that are not slowed, and assures them a third of it while they are. The guarantee is a
/// quarter; the rest is a margin for retries and for errors of the measurement.
///
/// The highest rate counts. A lower one may only show that the same writers wait for another chain, and each chain
/// would then take a third of what the others have left.
class rate_floor {
public:
  /// The writers, which were not slowed, have committed `records` in the time `passed`.
  void measure(std::uint64_t records, duration passed) noexcept;
  [[nodiscard]] bool is_known() const noexcept { return records_ != 0 && measured_for_ >= measured_min; }

  /// Assures at least one record in this time, whatever was measured.
  void limit_interval(duration most) noexcept { interval_max_ = std::min(interval_max_, most); }
  /// Call this while the writers are slowed, which requires `is_known`. `acknowledged`: the newest such record.
  void advance(std::uint64_t acknowledged, duration passed) noexcept;
  /// Returns the newest record that may be acknowledged in any case.
  [[nodiscard]] std::uint64_t assured() const noexcept { return assured_; }
  /// Returns the time until `advance` assures a further record.
  [[nodiscard]] duration next_in() const noexcept;
  void hash(detail::state_hash& into) const;

private:
  static constexpr duration measured_min = std::chrono::milliseconds{20};

  [[nodiscard]] duration interval() const noexcept;

  std::uint64_t records_ = 0;
  duration measured_for_{};
  duration interval_max_ = duration::max();
  std::uint64_t assured_ = 0;
  duration unspent_{};  // less than one interval
};

}  // namespace artillery::replication
