#include "numbers.hpp"

#include <chrono>
#include <utility>

#include "support/percentile.hpp"

namespace study {

double seconds(artillery::duration time) {
  return std::chrono::duration<double>(time).count();
}

double percentile(std::vector<double> values, double share) {
  // If the share falls exactly between two values, the studies report the higher one.
  constexpr double tie_break = 1e-9;
  return support::percentile(std::move(values), share + tie_break);
}

}  // namespace study
