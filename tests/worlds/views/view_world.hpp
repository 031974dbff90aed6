#pragma once

#include <cstdint>

#include "sim/run_options.hpp"
#include "sim/run_result.hpp"
#include "worlds/views/view_users.hpp"

namespace artillery::sim {

/// Runs one seed of a chain whose view changes. Replicas crash, pause, are cut off and return, and the chain repairs
/// itself. Everything that the options do not fix is drawn from the seed.
[[nodiscard]] run_result run_view_seed(std::uint64_t seed, const run_options& options = {});

/// Runs such a chain with other parameters or other users.
[[nodiscard]] run_result run_views(std::uint64_t seed, const run_options& options, view_swarm swarm,
                                   const view_users_maker& make_users);

}  // namespace artillery::sim
