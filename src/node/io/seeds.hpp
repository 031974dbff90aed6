#pragma once

#include "artillery/discovery/types.hpp"
#include "artillery/membership.hpp"

namespace artillery::detail {

/// Adds the addresses that discovery found to the seeds of `to`, except this node's own.
void add_seeds(const discovery::event& what, const node_id& own, membership::cluster& to);

}  // namespace artillery::detail
