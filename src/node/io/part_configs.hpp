#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "artillery/replication.hpp"
#include "artillery/replication/quorum_authority.hpp"
#include "node/module_configs.hpp"

// Derives the options of the modules' drivers from the configuration of a node.

namespace artillery::detail {

/// Fills in what `given` leaves open: the id (`kept`, or a new one), the name, and a log sink that only one part calls
/// at a time.
[[nodiscard]] node_config completed(node_config given, const node_id& kept);

/// Returns the directory for the objects of the node's replica. Empty if it keeps them in memory only.
[[nodiscard]] std::string objects_path_of(const node_config& node);
[[nodiscard]] replication::replica_options replica_options_of(const node_config& node);
[[nodiscard]] replication::quorum_config quorum_config_of(const node_config& node, std::string directory);

/// Returns the microseconds since 1970.
[[nodiscard]] std::uint64_t time_of_day();
/// Returns a number that no other run of any node has and that is above those of this node's earlier runs.
[[nodiscard]] std::uint64_t draw_incarnation();

}  // namespace artillery::detail
