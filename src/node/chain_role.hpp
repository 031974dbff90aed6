#pragma once

#include <algorithm>

#include "artillery/replication/types.hpp"

namespace artillery::detail {

/// Returns the role of a replica in a view. An earlier or later process of its node is another replica.
[[nodiscard]] inline replication::role role_in(const replication::view& view,
                                               const replication::replica_id& who) noexcept {
  using replication::role;
  const auto is_it = [&who](const replication::member& each) { return each.id == who; };
  const auto& all = view.replicas;
  const auto own = std::find_if(all.begin(), all.end(), is_it);
  if (own == all.end()) {
    return std::any_of(view.learners.begin(), view.learners.end(), is_it) ? role::learner : role::none;
  }
  if (all.size() == 1) return role::single;
  if (own == all.begin()) return role::head;
  return own + 1 == all.end() ? role::tail : role::middle;
}

[[nodiscard]] inline bool is_replica_role(replication::role role) noexcept {
  return role != replication::role::none && role != replication::role::learner;
}

/// Whether a recovery can continue the chain at this replica. The view need not list it any more.
[[nodiscard]] inline bool has_copy_to_recover(const replication::replica_status& here) noexcept {
  return here.has_copy || is_replica_role(here.role);
}

}  // namespace artillery::detail
