#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>

#include "artillery/clock.hpp"

namespace artillery::replication::machines {

/// Measures the speed of a machine, and decides how far the writers may be ahead of it.
class write_credit {
public:
  /// The machine has applied the entries after `before`, up to `applied`.
  void note(std::uint64_t before, std::uint64_t applied, duration took) noexcept {
    const auto earned_by = [](std::uint64_t index) { return index - index / 4; };
    for_each_ = (for_each_ + took / static_cast<duration::rep>(applied - before)) / 2;
    if (limit_) *limit_ += earned_by(applied) - earned_by(before);
  }
  /// A machine that lags slows the writers, but does not stop them until it has caught up.
  void update(std::uint64_t applied, std::uint64_t newest) noexcept {
    limit_ = std::max(applied + ahead_max(), std::min(limit_.value_or(UINT64_MAX), newest + ahead_max()));
  }
  void suspend() noexcept { limit_.reset(); }

  /// Returns the newest index that may be appended.
  [[nodiscard]] std::optional<std::uint64_t> limit() const noexcept { return limit_; }
  /// Returns the number of entries for one call of `apply`. A short call lets a slow machine show its progress.
  [[nodiscard]] std::uint64_t at_once() const noexcept { return std::clamp<std::uint64_t>(ahead_max() / 4, 1, 256); }

private:
  [[nodiscard]] std::uint64_t ahead_max() const noexcept {
    constexpr duration lag_max = std::chrono::milliseconds{500};
    return 2 + static_cast<std::uint64_t>(lag_max / std::max<duration>(for_each_, std::chrono::microseconds{1}));
  }

  duration for_each_ = std::chrono::milliseconds{10};
  std::optional<std::uint64_t> limit_;
};

}  // namespace artillery::replication::machines
