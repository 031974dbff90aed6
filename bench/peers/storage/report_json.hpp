#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "comparison.hpp"

namespace peers::storage {

/// Returns a JSON array with a row for each comparison. ../replication/README.md describes the fields.
[[nodiscard]] std::string json_text(const std::vector<comparison>& all, std::size_t busy);

}  // namespace peers::storage
