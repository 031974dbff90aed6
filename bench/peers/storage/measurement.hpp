#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <string>
#include <vector>

#include "support/percentile.hpp"

namespace peers::storage {

inline constexpr double microseconds_per_second = 1e6;

/// The figures of one product under one load, in one round. 0 stands for a figure that was not measured.
struct measurement {
  double operations = 0;
  double per_second = 0;
  double median = 0;             ///< latency in microseconds
  double slowest = 0;            ///< 99th percentile of the latency
  double processor = 0;          ///< microseconds of all servers together, for each operation
  double load_share = 0;         ///< share of one processor that the load used
  double thread_share = 0;       ///< share of the busiest server thread in the time of the two busiest
  double writes_per_second = 0;  ///< of a writer that ran beside the measured load
};

/// The measurements of one product under one load, one for each round.
struct side {
  std::string name;
  std::vector<measurement> rounds = {};

  [[nodiscard]] std::vector<double> samples(double measurement::* figure) const {
    std::vector<double> found;
    for (const measurement& each : rounds) found.push_back(each.*figure);
    return found;
  }
};

using support::percentile;

}  // namespace peers::storage
