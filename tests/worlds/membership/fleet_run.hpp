#pragma once

#include <cstdint>

#include "worlds/membership/membership_run.hpp"

namespace artillery::sim {

/// In one of eight seeds, runs a `fleet` in a world of its own and adds the outcome to `result`. Workers are replaced
/// for several times `tombstone`, while laptops sleep.
void add_fleet_run(std::uint64_t seed, const run_options& options, run_result& result);

}  // namespace artillery::sim
