#include "bench/sampling.hpp"

#include <algorithm>
#include <cmath>

namespace tool::bench {

namespace {

/// The integral of 0.01 / x^0.99.
double area_up_to(double x) {
  return std::pow(x, 0.01);
}

/// Its inverse, the 100th power. Every draw needs it, and eight multiplications are cheaper than `std::pow`.
double end_of_area(double area) {
  const auto fifth_power = [](double x) { return (x * x) * (x * x) * x; };
  return fifth_power(fifth_power((area * area) * (area * area)));
}

/// Returns the smallest area that selects this rank.
double area_accepted_for(double rank) {
  return area_up_to(rank + 0.5) - 0.01 * std::pow(rank, -0.99);
}

}  // namespace

zipf_sampler::zipf_sampler()
    : first_area_{area_accepted_for(1)}, sure_distance_{2 - end_of_area(area_accepted_for(2))} {}

std::uint64_t zipf_sampler::draw(random_bits& random, std::uint64_t count) {
  const auto last = static_cast<double>(count);
  if (count != count_) {
    count_ = count;
    last_area_ = area_up_to(last + 0.5);
  }
  for (;;) {
    const double area = first_area_ + draw_fraction(random) * (last_area_ - first_area_);
    const double point = end_of_area(area);
    const double rank = std::clamp(std::rint(point), 1.0, last);
    if (rank - point <= sure_distance_ || area >= area_accepted_for(rank)) return static_cast<std::uint64_t>(rank);
  }
}

std::uint64_t length_sampler::draw(random_bits& random, std::uint64_t count) {
  if (range_.spread == length_distribution::constant) return count * range_.most;
  const std::uint64_t choices = range_.most - range_.least + 1;
  std::uint64_t sum = count * range_.least;
  for (std::uint64_t i = 0; i < count; ++i)
    sum += range_.spread == length_distribution::uniform ? random.below(choices) : ranks_.draw(random, choices) - 1;
  return sum;
}

}  // namespace tool::bench
