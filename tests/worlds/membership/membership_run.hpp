#pragma once

#include <cstdint>

#include "sim/run_options.hpp"
#include "sim/run_result.hpp"
#include "worlds/membership/membership_swarm.hpp"

namespace artillery::sim {

/// Runs one seed. It draws the number of nodes, the faults and their strengths, and lets the faults act. Then it heals
/// all or some of them, and checks convergence, delivery of every event, and completeness among the healthy nodes.
[[nodiscard]] run_result run_membership_seed(std::uint64_t seed, const run_options& options = {});
/// Returns what the seed draws.
[[nodiscard]] membership_swarm membership_swarm_of(std::uint64_t seed, const run_options& options);

}  // namespace artillery::sim
