#pragma once

#include <string>

#include "artillery/node/types.hpp"

// The data of a backup, between `restore_backup` and the founding of a chain.

namespace artillery::detail {

/// Moves restored data to where the node's replica keeps its objects. Does nothing if there is none. Returns what
/// prevents that, as text for users. Empty: nothing.
[[nodiscard]] std::string place_restored_data(const node_config& node);

}  // namespace artillery::detail
