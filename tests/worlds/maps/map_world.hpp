#pragma once

#include <cstdint>

#include "sim/run_options.hpp"
#include "sim/run_result.hpp"

namespace artillery::sim {

/// Runs members that write their maps under faults. Then the faults end, and the liveness checks follow.
///
/// Besides `map_checks`, the run checks:
/// - A version is saved before it is published or acknowledged.
/// - No key expires early, and a restart moves no expiry. After the faults, a key expires on time without its owner.
/// - On low-bandwidth links, a large value is sent once to each member, and no exchange times out.
/// - All copies converge, including those of failed owners. A first copy is due only within `tombstone`.
/// - Idle members with equal copies send nothing about maps. A change travels at once, a repair sends a delta, and a
///   leave hands over the last write.
[[nodiscard]] run_result run_map_seed(std::uint64_t seed, const run_options& options = {});

}  // namespace artillery::sim
