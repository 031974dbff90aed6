#pragma once

#include <cstdint>
#include <vector>

#include "artillery/clock.hpp"

namespace tool::bench {

/// A histogram of durations. Its memory does not depend on their number.
class latencies {
public:
  void add(artillery::duration taken);

  [[nodiscard]] std::uint64_t count() const noexcept { return count_; }
  /// Returns the duration that this many thousandths of all did not exceed. It is less than 1 % too high, and exact for
  /// 1000.
  [[nodiscard]] artillery::duration quantile(std::uint64_t thousandths) const noexcept;

private:
  std::vector<std::uint64_t> buckets_;
  std::uint64_t count_ = 0;
  artillery::duration longest_{};
};

}  // namespace tool::bench
