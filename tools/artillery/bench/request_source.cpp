#include "bench/request_source.hpp"

#include <algorithm>
#include <cmath>

namespace tool::bench {
namespace {

/// The object of rank r is used in proportion to 1 / r^skew. This is the default of YCSB.
constexpr double skew = 0.99;
/// All lengths of a scan up to this one are equally likely, as in YCSB.
constexpr std::size_t scan_length_max = 100;

/// An integral of 1 / x^skew, and its inverse.
double area_up_to(double x) {
  return std::pow(x, 1 - skew) / (1 - skew);
}
double end_of_area(double area) {
  return std::pow(area * (1 - skew), 1 / (1 - skew));
}

}  // namespace

request_source::request_source(const workload& wanted, std::uint64_t objects, std::uint64_t seed)
    : wanted_{wanted}, random_{seed}, objects_{objects} {}

request request_source::next() {
  std::size_t kind = 0;
  for (std::uint64_t percent = random_() % 100; percent >= wanted_.shares.at(kind); ++kind)
    percent -= wanted_.shares.at(kind);
  const auto what = static_cast<operation>(kind);
  if (what == operation::scan) {
    const std::size_t length = 1 + random_() % scan_length_max;
    return {what, next_object(), length};
  }
  if (what != operation::insert) return {what, next_object()};
  inserting_.insert(objects_);
  return {what, objects_++};
}

std::uint64_t request_source::next_object() {
  const std::uint64_t count = inserting_.empty() ? objects_ : *inserting_.begin();
  switch (wanted_.spread) {
    case distribution::zipfian: return next_rank(count) - 1;
    case distribution::latest: return count - next_rank(count);
    case distribution::uniform: return random_() % count;
    case distribution::sequential: break;
  }
  if (turn_ >= count) turn_ = 0;
  return turn_++;
}

/// Draws a rank from 1 to `count` by rejection-inversion, which needs no table: the area under the curve around each
/// rank is a little larger than its weight, and a draw in the excess is repeated.
std::uint64_t request_source::next_rank(std::uint64_t count) {
  const auto last = static_cast<double>(count);
  std::uniform_real_distribution<double> areas{area_up_to(0.5), area_up_to(last + 0.5)};
  for (;;) {
    const double area = areas(random_);
    const double rank = std::clamp(std::round(end_of_area(area)), 1.0, last);
    if (area >= area_up_to(rank + 0.5) - std::pow(rank, -skew)) return static_cast<std::uint64_t>(rank);
  }
}

}  // namespace tool::bench
