#pragma once

#include <cstdint>
#include <string>

#include "room.hpp"
#include "worlds/chain/chain_swarm.hpp"

/// Describes the runs of the kinds `chain` and `views`.
namespace simulator {

[[nodiscard]] std::string chain_nodes_text(const artillery::sim::chain_swarm& s);
[[nodiscard]] std::string chain_load_text(const artillery::sim::chain_swarm& s);
[[nodiscard]] std::string chain_limits_text(const artillery::sim::chain_swarm& s);
/// Lists the faults, numbered from 0.
void add_chain_choices(drawn& to, const artillery::sim::chain_swarm& s);
/// Describes the choices from `first` on: blocks of operations.
void add_blocks(drawn& to, std::uint64_t first);

}  // namespace simulator
