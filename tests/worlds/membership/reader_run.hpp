#pragma once

#include <cstdint>

#include "sim/run_options.hpp"
#include "sim/run_result.hpp"

namespace artillery::sim {

/// Runs a `reader_world` with small queues, and adds the outcome to `result`. Readers slow down and stop, and peers
/// sleep and restart. Then it checks that a reader or peer that is stuck delays no other.
void add_reader_run(std::uint64_t seed, const run_options& options, run_result& result);

}  // namespace artillery::sim
