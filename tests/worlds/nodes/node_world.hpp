#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "artillery/node/types.hpp"
#include "artillery/sim/faults.hpp"
#include "sim/run_options.hpp"
#include "sim/run_result.hpp"
#include "worlds/log/log_site.hpp"
#include "worlds/nodes/changed_settings.hpp"
#include "worlds/nodes/life_story.hpp"
#include "worlds/nodes/size_story.hpp"

namespace artillery::sim {

/// What a seed draws for a simulation of whole nodes.
struct nodes_swarm {
  std::vector<node_config> nodes;  ///< the first one hosts a replica
  std::vector<log_settings> log;   ///< for each node; empty in a run without a replicated log
  link_faults links;
  bool has_damage = false;            ///< directories are damaged, and the operator makes mistakes
  duration time{};                    ///< in which events begin
  std::optional<growth_plan> growth;  ///< comes before the events
  std::optional<size_plan> sizes;     ///< likewise
  std::optional<life_episode> life;   ///< takes the place of the events
};

[[nodiscard]] nodes_swarm nodes_swarm_of(std::uint64_t seed, const run_options& options);
/// Runs whole nodes through the events of a year (tests/worlds/README.md). Besides `node_checks`, no alarm may be
/// raised without a cause, each advised command must be accepted, and all nodes must serve in the end.
[[nodiscard]] run_result run_nodes_seed(std::uint64_t seed, const run_options& options);

}  // namespace artillery::sim
