#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "replication/core.hpp"
#include "worlds/views/view_checks.hpp"

namespace artillery::sim {

/// The visible state of a chain whose view changes.
struct chain_in_sight {
  const replication::view& newest;
  const std::map<replication::replica_id, replica_life>& lives;
  std::size_t wanted = 0;                       ///< number of replicas
  std::vector<const replication::core*> cores;  ///< by host, beginning with node 1; null: down
};

/// Whether the chain is as long as it can be, and all its replicas have the same view and the same committed contents.
[[nodiscard]] bool is_at_rest(const chain_in_sight& seen);

/// Returns a difference between the replicas of a chain at rest, or nothing.
[[nodiscard]] std::optional<std::string> difference_at_rest(const chain_in_sight& seen);

/// Returns a message for the user: what keeps the chain from coming to rest.
[[nodiscard]] std::string unrest(const chain_in_sight& seen);

}  // namespace artillery::sim
