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

std::vector<std::vector<double>> split_into_rounds(const std::vector<double>& samples) {
  constexpr std::size_t count = 5;
  std::vector<std::vector<double>> rounds(samples.size() < count ? 1 : count);
  for (std::size_t i = 0; i < samples.size(); ++i) rounds[i * rounds.size() / samples.size()].push_back(samples[i]);
  return rounds;
}

}  // namespace results
