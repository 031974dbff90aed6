#pragma once

#include <vector>

#include "worlds/nodes/node_cluster.hpp"

namespace artillery::sim {

/// Does what the problems of these machines' logs advise. Returns whether it has restarted a node.
bool follow_advice_of_logs(node_cluster& cluster, const std::vector<machine*>& machines);

}  // namespace artillery::sim
