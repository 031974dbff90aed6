#pragma once

#include <string>
#include <vector>

#include "results/comparison.hpp"

namespace results {

/// Returns one HTML page with plots and tables. It has no scripts, and loads nothing.
[[nodiscard]] std::string html_page(const std::vector<result_file>& files, const compared_files& compared);

}  // namespace results
