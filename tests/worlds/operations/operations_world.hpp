#pragma once

#include <cstdint>

#include "sim/run_options.hpp"
#include "sim/run_result.hpp"

namespace artillery::sim::operations {

/// Runs whole nodes through the plan of this seed, and checks the promises of the manual. It needs the test build
/// ARTILLERY_MUTANTS, whose knobs it turns.
[[nodiscard]] run_result run_seed(std::uint64_t seed, const run_options& options);

}  // namespace artillery::sim::operations
