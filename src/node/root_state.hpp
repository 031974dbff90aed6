#pragma once

#include <vector>

#include "artillery/node_id.hpp"

namespace artillery::detail {

/// The state of the root of many chains at one node, as far as a rebuild of the table depends on it.
struct root_state {
  bool is_lost = false;           ///< its data or the majority of its voters is not available
  bool is_divided = false;        ///< other nodes belong to another root
  bool may_lack_key = false;      ///< the missing voters may run with other keys
  bool is_refused = false;        ///< the root is private, and other nodes have a resized one
  std::vector<node_id> voters{};  ///< while they have no majority; after a restart, only the vote here names them
};

}  // namespace artillery::detail
