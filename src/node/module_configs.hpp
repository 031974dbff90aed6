#pragma once

#include <cstdint>
#include <vector>

#include "artillery/node/types.hpp"
#include "artillery/replication/slots.hpp"
#include "node/node_facts.hpp"

// Derives the configuration of each core from that of the node.

namespace artillery::detail {

/// The chain that nodes form if there is only one.
inline constexpr std::uint64_t chain_of_nodes = 1;

/// Returns the number of the chain that these nodes form: the only one, or the root of many.
[[nodiscard]] inline std::uint64_t own_chain_of(const node_config& node) noexcept {
  return node.chains.count == 0 ? chain_of_nodes : replication::root_chain;
}

/// With many chains, the options for objects apply to these, and not to the root. Returns the options of the root.
[[nodiscard]] node_config own_chain_config_of(node_config node);
[[nodiscard]] node_settings settings_of(const node_config& node);
/// Takes the user's configuration instead of that of the node's own chain.
[[nodiscard]] node_settings core_settings_of(const node_config& given);
/// Returns the view with which these replicas found a chain.
[[nodiscard]] replication::view first_view_of(const node_settings& node, std::vector<replication::member> replicas);

[[nodiscard]] discovery::config discovery_config_of(const node_config& node);
/// Returns the service that a node announces: its membership endpoint, under the node's id.
[[nodiscard]] discovery::service service_of(const node_config& node, const endpoint& membership);
[[nodiscard]] membership::config membership_config_of(const node_config& node);
[[nodiscard]] replication::replica_config replica_config_of(const node_config& node, std::uint64_t incarnation);
[[nodiscard]] replication::client_config client_config_of(const node_config& node, std::vector<endpoint> replicas);

}  // namespace artillery::detail
