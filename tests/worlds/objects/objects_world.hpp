#pragma once

#include <cstdint>

#include "sim/run_options.hpp"
#include "sim/run_result.hpp"
#include "worlds/objects/objects_swarm.hpp"

namespace artillery::sim {

/// Runs one seed of a chain whose view changes, with transactions, commands, scans, expiry, sessions, uploads and
/// watches. Everything that the options do not fix is drawn from the seed.
///
/// Nothing may expire earlier than on the fastest clock. After the faults, each key must expire within its TTL plus one
/// second, and no reserved key may be left but the chain's clock.
[[nodiscard]] run_result run_objects_seed(std::uint64_t seed, const run_options& options = {});

/// Runs such a chain with given parameters.
[[nodiscard]] run_result run_objects(std::uint64_t seed, const run_options& options, const objects_swarm& swarm);

}  // namespace artillery::sim
