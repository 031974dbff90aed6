#pragma once

#include <functional>
#include <set>
#include <string>

#include "worlds/nodes/machine.hpp"

// Finds objects by reading a machine's simulated logs, engines and saved data.

namespace artillery::sim {

using key_set = std::set<std::string, std::less<>>;

/// Removes the keys from `missing` that the machine would still have after a power cut.
void remove_durable_keys(const machine& at, chain_choice chain, key_set& missing);
/// Likewise, but without the keys that its replica has already begun to delete.
void remove_lasting_keys(const machine& at, chain_choice chain, key_set& missing);

}  // namespace artillery::sim
