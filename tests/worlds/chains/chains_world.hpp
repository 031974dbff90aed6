#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "artillery/chains/types.hpp"
#include "artillery/node/types.hpp"
#include "artillery/sim/faults.hpp"
#include "sim/run_options.hpp"
#include "sim/run_result.hpp"
#include "worlds/nodes/life_story.hpp"

namespace artillery::sim {

/// The events of a year, or a scenario of `cluster_growth`.
enum class chains_scenario : std::uint8_t { year, resizes, obstacle, succession };

/// What a seed draws for a simulation of many chains.
struct chains_swarm {
  std::vector<node_config> nodes;
  std::size_t founders = 0;  ///< the other nodes may be added later
  chains::config chains;
  link_faults links;
  bool has_damage = false;   ///< as in `nodes_swarm`
  bool loses_table = false;  ///< at the end
  bool loses_chain = false;  ///< see `chain_loss`
  duration time{};           ///< in which events begin
  chains_scenario scenario = chains_scenario::year;
  std::optional<life_episode> life;  ///< takes the place of the scenario
};

[[nodiscard]] chains_swarm chains_swarm_of(std::uint64_t seed, const run_options& options);
/// Runs a sharded cluster through the events of a year (tests/worlds/README.md). Each shard has all checks of `nodes`.
/// Besides M1 to M8 of docs/internals/sharding.md, the run checks:
/// - A shard refuses the keys of other shards.
/// - A replica withdraws only if the shard keeps its copies, or to hand over the head.
/// - At rest, all nodes serve all shards, no surplus replica is left, and a node reads the table at most 12 times per
///   second.
/// - Each node that can notice a lost table stops its shards. No node stops without a cause.
[[nodiscard]] run_result run_chains_seed(std::uint64_t seed, const run_options& options);

}  // namespace artillery::sim
