#pragma once

#include <cstdint>

#include "sim/run_options.hpp"
#include "sim/run_result.hpp"

namespace artillery::sim {

/// Runs a cluster of its own, in which short jobs start, write or wait for the state, and leave. In some runs, a seed
/// with a name then restarts. Adds the violations and counters to `result`.
void run_short_lives(std::uint64_t seed, const run_options& options, run_result& result);

}  // namespace artillery::sim
