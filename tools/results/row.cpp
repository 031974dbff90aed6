#include "results/row.hpp"

#include "support/percentile.hpp"

namespace results {

std::map<double, double> percentiles_of(const std::vector<double>& samples) {
  std::map<double, double> found;
  if (samples.empty()) return found;
  for (const double percent : {0, 10, 25, 50, 75, 90, 99, 100})
    found[percent] = support::percentile(samples, percent / 100);
  return found;
}

}  // namespace results
