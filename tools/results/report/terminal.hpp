#pragma once

#include <string>

#include "results/comparison.hpp"

namespace results {

/// Returns a table for each group, with medians, ratios, targets and their verdicts. The caller prints the warnings.
[[nodiscard]] std::string terminal_tables(const compared_files& compared);

}  // namespace results
