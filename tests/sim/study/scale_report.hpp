#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "resource_usage.hpp"
#include "worlds/membership/membership_scale.hpp"

namespace study {

/// What was measured in a cluster of one size, and what its simulation used.
struct scale_result {
  artillery::sim::scale_figures figures;
  resource_usage used;
};

/// Two tables: detection and traffic, and the resources that the simulation used.
[[nodiscard]] std::string scale_tables(const std::vector<scale_result>& results);
/// One JSON object.
[[nodiscard]] std::string scale_json(std::uint64_t seed, const std::vector<scale_result>& results);
/// A line of numbers for each size, for scale.gp.
[[nodiscard]] std::string scale_columns(const std::vector<scale_result>& results);

/// The requirements that a cluster did not meet; empty if there are none.
[[nodiscard]] std::vector<std::string> scale_failures(const std::vector<scale_result>& results);

}  // namespace study
