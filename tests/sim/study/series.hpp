#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "worlds/membership/membership_study.hpp"

namespace study {

/// A series of runs in which one parameter varies.
struct series {
  struct point {
    double x;
    artillery::sim::study_plan plan;
  };
  std::string name;
  std::string what;  ///< the meaning and unit of x, and the other conditions
  std::vector<point> points;
};

/// All series. `length` is the simulated time of each point at the usual cluster size.
[[nodiscard]] std::vector<series> all_series(artillery::duration length);

}  // namespace study
