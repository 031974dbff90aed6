#pragma once

#include <cstdint>

#include "sim/run_options.hpp"
#include "sim/run_result.hpp"
#include "worlds/objects/objects_swarm.hpp"

namespace artillery::sim {

/// Runs one seed of a chain whose view changes, with transactions, commands, scans, expiry, sessions, uploads and
/// watches. Everything that the options do not fix is drawn from the seed.
[[nodiscard]] run_result run_objects_seed(std::uint64_t seed, const run_options& options = {});

/// Runs such a chain with given parameters.
[[nodiscard]] run_result run_objects(std::uint64_t seed, const run_options& options, const objects_swarm& swarm);

}  // namespace artillery::sim
