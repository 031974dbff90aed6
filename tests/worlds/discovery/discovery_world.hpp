#pragma once

#include <cstdint>

#include "sim/run_options.hpp"
#include "sim/run_result.hpp"
#include "worlds/discovery/discovery_swarm.hpp"

namespace artillery::sim {

/// Cluster of all hosts except the unknown ones.
inline constexpr const char* discovery_cluster = "sim";

/// Runs one link with a few hosts that announce, browse, seek, change and withdraw services. Meanwhile datagrams are
/// lost, duplicated, delayed and damaged, and unknown hosts send messages. Hosts crash, pause, are cut off, and return
/// with wrong clocks. Then all faults end, and every host must see the true state. The invariants are those of
/// discovery_checks.hpp and discovery_wire_checks.hpp. A seed without faults must satisfy more of them: see
/// `discovery_swarm::quiet`. Choices are numbered as in `discovery_swarm::choices`.
[[nodiscard]] run_result run_discovery_seed(std::uint64_t seed, const run_options& options = {});
/// Returns the parameters that the seed determines.
[[nodiscard]] discovery_swarm discovery_swarm_of(std::uint64_t seed, const run_options& options);

}  // namespace artillery::sim
