#pragma once

#include <cstdint>

#include "sim/run_options.hpp"
#include "sim/run_result.hpp"

namespace artillery::sim {

/// Runs a cluster of its own, in which short jobs start, write or wait for the state, and leave. In some runs, a seed
/// with a name then restarts. Adds the violations and counters to `result`.
///
/// A synchronised job must have all members and maps. A leave must deliver early writes or warn, within 2 s. The
/// restarted seed must be back within 30 s.
void run_short_lives(std::uint64_t seed, const run_options& options, run_result& result);

}  // namespace artillery::sim
