#pragma once

#include <string>
#include <utility>

#include "results/row.hpp"

namespace bench {

/// Returns a row for the baseline that `ours` is compared with: the same measure and settings, without targets.
[[nodiscard]] inline results::row floor_row(const results::row& ours, std::string system, double value = 0) {
  return {.group = ours.group,
          .measure = ours.measure,
          .system = std::move(system),
          .value = value,
          .unit = ours.unit,
          .better = ours.better,
          .is_floor = true,
          .settings = ours.settings};
}

}  // namespace bench
