#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "measurement.hpp"

namespace peers::storage {

/// The results of one load. The products were measured in turn.
struct trial {
  std::string load = {};
  std::vector<side> sides = {};
  double other_programs = 0;  ///< share of one processor that they used meanwhile
};

/// A figure of artillery beside another one of the same run.
struct comparison {
  std::string measure;
  std::string unit;
  std::vector<double> our_samples;  ///< one for each round
  std::string beside;
  std::vector<double> their_samples;  ///< likewise, or one constant
  std::optional<double> least = {};   ///< target for the ratio of ours to theirs
  std::optional<double> most = {};    ///< likewise
  trial source = {};
  std::vector<double> floor_samples = {};  ///< of a bare server, if there is one
  /// If set, the samples are single operations, and this percentile of them is compared. Otherwise the median is.
  std::optional<double> tail = {};

  [[nodiscard]] double ours() const { return figure(our_samples); }
  [[nodiscard]] double theirs() const { return figure(their_samples); }
  [[nodiscard]] double ratio() const { return quotient(ours(), theirs()); }
  [[nodiscard]] bool met() const { return (!least || ratio() >= *least) && (!most || ratio() <= *most); }
  /// The ratio that the bare server reaches in our place; 0 if there is none.
  [[nodiscard]] double floor_ratio() const { return quotient(figure(floor_samples), theirs()); }

  /// The ratio of each round.
  [[nodiscard]] std::vector<double> ratios() const {
    if (tail) return {ratio()};
    std::vector<double> found;
    for (std::size_t i = 0; i < our_samples.size(); ++i)
      found.push_back(quotient(our_samples[i], their_samples[i % their_samples.size()]));
    return found;
  }
  [[nodiscard]] std::pair<double, double> ratio_range() const {
    const auto [lowest, highest] = std::ranges::minmax(ratios());
    return {lowest, highest};
  }

private:
  [[nodiscard]] double figure(const std::vector<double>& samples) const {
    return percentile(samples, tail.value_or(0.5));
  }
  [[nodiscard]] static double quotient(double of, double to) noexcept { return to > 0 ? of / to : 0; }
};

}  // namespace peers::storage
