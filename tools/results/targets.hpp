#pragma once

#include <string>
#include <vector>

#include "results/comparison.hpp"

namespace results {

struct verdict {
  std::string text;  ///< such as "at least 3.00× etcd: MISSED (2.50×)"
  bool is_met = false;
};

/// Judges the targets of one system. Leaves out ratios to systems that did not run.
[[nodiscard]] std::vector<verdict> verdicts(const series& of, const comparison& measure);

/// Returns a line for each target that the run has missed.
[[nodiscard]] std::vector<std::string> missed_targets(const run& measured);

}  // namespace results
