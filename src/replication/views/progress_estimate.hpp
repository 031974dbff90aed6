#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>

#include "artillery/clock.hpp"

namespace artillery::replication {

/// Estimates when an amount of work is done, from how fast it shrank in the last 5 to 10 s.
class progress_estimate {
public:
  static constexpr duration period = std::chrono::seconds{5};
  static constexpr duration remaining_max = std::chrono::hours{1000};

  void update(std::uint64_t left, time_point now) noexcept {
    latest_ = {left, now};
    if (!older_) older_ = newer_ = latest_;
    if (now - newer_.at < period) return;
    older_ = newer_;
    newer_ = latest_;
  }
  /// Nothing if the work does not shrink.
  [[nodiscard]] std::optional<duration> remaining() const noexcept {
    if (!older_ || latest_.left >= older_->left) return std::nullopt;
    const double factor = static_cast<double>(latest_.left) / static_cast<double>(older_->left - latest_.left);
    const double ticks = factor * static_cast<double>((latest_.at - older_->at).count());
    return duration{static_cast<duration::rep>(std::min(ticks, static_cast<double>(remaining_max.count())))};
  }

private:
  struct sample {
    std::uint64_t left;
    time_point at;
  };

  std::optional<sample> older_;
  sample newer_{};
  sample latest_{};
};

}  // namespace artillery::replication
