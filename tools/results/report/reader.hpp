#pragma once

#include <cstddef>
#include <string_view>

#include "results/comparison.hpp"

namespace results {

inline constexpr std::size_t file_size_max = std::size_t{64} << 20U;

/// Parses a result file, or plain JSON output of Google Benchmark. Escapes the control characters of all texts, so no
/// report needs to. Throws `std::runtime_error` with the name of the file and the number of the row.
[[nodiscard]] result_file read_results(std::string_view name, std::string_view text);

}  // namespace results
