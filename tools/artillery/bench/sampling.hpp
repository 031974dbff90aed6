#pragma once

#include <cstdint>

#include "base/random.hpp"
#include "bench/workload.hpp"

namespace tool::bench {

using random_bits = artillery::detail::random;

/// Draws uniformly from [0, 1).
[[nodiscard]] inline double draw_fraction(random_bits& random) noexcept {
  return static_cast<double>(random.next() >> 11U) * 0x1p-53;
}

/// Draws the rank r in proportion to 1 / r^0.99, which is YCSB's skew.
///
/// It uses rejection-inversion (Hörmann and Derflinger, 1996), which needs no table: the area under the curve around
/// each rank is a little larger than its weight, and a draw in the excess is repeated.
class zipf_sampler {
public:
  zipf_sampler();

  /// Returns a rank from 1 to `count`.
  [[nodiscard]] std::uint64_t draw(random_bits& random, std::uint64_t count);

private:
  double first_area_;
  double sure_distance_;  ///< a point at most this far below its rank is never in the excess
  std::uint64_t count_ = 0;
  double last_area_ = 0;  ///< for `count_` ranks
};

/// Draws the lengths of a range.
class length_sampler {
public:
  explicit length_sampler(const length_range& range) : range_{range} {}

  /// Returns the sum of `count` lengths.
  [[nodiscard]] std::uint64_t draw(random_bits& random, std::uint64_t count = 1);

private:
  length_range range_;
  zipf_sampler ranks_;
};

}  // namespace tool::bench
