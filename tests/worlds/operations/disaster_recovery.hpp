#pragma once

#include "worlds/operations/clients.hpp"
#include "worlds/operations/faults.hpp"

namespace artillery::sim::operations {

/// Runs `recover` at one host after another until one accepts it, while others may stall for a moment. The chain must
/// then serve there, with each acknowledged key that a running host had.
void recover_cluster(site& where, clients& users, faults& injected);

}  // namespace artillery::sim::operations
