#pragma once

#include <cstdint>
#include <vector>

#include "artillery/clock.hpp"

namespace tool::bench {

/// A histogram of durations. Its memory does not depend on their number.
class latencies {
public:
  void add(artillery::duration taken, std::uint64_t times = 1);
  void add(const latencies& other);
  /// Returns a fraction of the durations, with the same distribution. Unless that is 0, it includes the longest.
  [[nodiscard]] latencies share(double fraction) const;

  [[nodiscard]] std::uint64_t count() const noexcept { return count_; }
  [[nodiscard]] artillery::duration shortest() const noexcept;
  [[nodiscard]] artillery::duration mean() const noexcept;
  /// Returns the duration that this many thousandths of all did not exceed. It is less than 1 % too high, and exact for
  /// 1000.
  [[nodiscard]] artillery::duration quantile(std::uint64_t thousandths) const noexcept;

private:
  std::vector<std::uint64_t> buckets_;
  std::uint64_t count_ = 0;
  double total_ticks_ = 0;
  artillery::duration shortest_ = artillery::duration::max();
  artillery::duration longest_{};
};

}  // namespace tool::bench
