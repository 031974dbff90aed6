#pragma once

#include <cstdint>

#include "sim/run_options.hpp"
#include "sim/run_result.hpp"

namespace artillery::sim {

/// Runs members that write their maps under faults. Then the faults end, and the liveness checks follow.
[[nodiscard]] run_result run_map_seed(std::uint64_t seed, const run_options& options = {});

}  // namespace artillery::sim
