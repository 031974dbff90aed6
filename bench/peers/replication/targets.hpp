#pragma once

#include <functional>
#include <string>
#include <vector>

#include "comparison.hpp"
#include "place.hpp"
#include "settings.hpp"

namespace peers::replication {

/// A row of the table of targets. It starts its own servers, so that it gives the same result alone.
struct target_row {
  std::string name;
  /// Throws tool::failure.
  std::function<std::vector<storage::comparison>(const storage::place&, const settings&)> measure;
};

/// README.md describes the rows.
[[nodiscard]] std::vector<target_row> target_rows();

}  // namespace peers::replication
