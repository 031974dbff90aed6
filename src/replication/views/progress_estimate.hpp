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
    const auto took = static_cast<std::uint64_t>((latest_.at - older_->at).count());
    const std::uint64_t for_each = std::max<std::uint64_t>(took / (older_->left - latest_.left), 1);
    if (latest_.left > static_cast<std::uint64_t>(remaining_max.count()) / for_each) return remaining_max;
    return duration{static_cast<duration::rep>(latest_.left * for_each)};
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
