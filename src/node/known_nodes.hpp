#pragma once

#include <vector>

#include "node/chain_lives.hpp"
#include "replication/interface/known_node.hpp"

namespace artillery::detail {

/// Returns the other members, for the skip of an entry of the replicated log. A follower or spare takes no calls, but
/// reports while it runs. So any member that may be down must answer, too.
[[nodiscard]] inline std::vector<replication::known_node> known_nodes_of(const std::vector<membership::member>& members,
                                                                         const node_id& own) {
  const chain_lives lives{members, {own}};
  std::vector<replication::known_node> all;
  for (const membership::member& each : members) {
    if (each.id == own) continue;
    const bool is_host = lives.expect_of(each.id) != 0;
    all.push_back({each.id, lives.name_of(each.id), is_host ? lives.replica_at(each.id) : std::nullopt,
                   !lives.has_left(each.id) && (is_host || !lives.is_alive(each.id))});
  }
  return all;
}

}  // namespace artillery::detail
