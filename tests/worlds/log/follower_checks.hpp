#pragma once

#include <vector>

#include "worlds/log/log_users.hpp"
#include "worlds/nodes/node_cluster.hpp"

namespace artillery::sim {

[[nodiscard]] inline bool is_follower(const machine* at) noexcept {
  return at->config.expect == 0;
}

/// L13: checks that a follower learns of entries within 100 ms, and that the others write while it is slow, paused or
/// broken. The logs of `machines` must have converged. Returns false if there is no follower.
bool check_followers(world& where, node_cluster& cluster, log_users& users, const std::vector<machine*>& machines);

}  // namespace artillery::sim
