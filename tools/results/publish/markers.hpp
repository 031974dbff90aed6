#pragma once

#include <string>
#include <vector>

#include "results/comparison.hpp"

namespace results {

/// Returns `document` with new tables between its markers, which bench/published/README.md describes.
///
/// Throws `std::runtime_error` unless the files are complete runs of one commit on one machine, with plain -O2 and a
/// disk. Also throws, with `name` and the line, if a marker is malformed or if one of its selectors matches no row.
[[nodiscard]] std::string fill_markers(const std::string& name, const std::string& document,
                                       const std::vector<result_file>& files);

}  // namespace results
