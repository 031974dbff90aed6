#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "comparison.hpp"

namespace peers::storage {

/// Returns the ratio and its target in a few words.
[[nodiscard]] std::string summary_of(const comparison& one);

/// Prints all comparisons, as aligned tables or as JSON. Lists disturbed measurements and missed targets on standard
/// error. `busy`: number of threads that competed for the processors. Returns whether all targets were met.
bool print(const std::vector<comparison>& all, std::size_t busy, bool as_json);

}  // namespace peers::storage
