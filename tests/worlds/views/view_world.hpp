#pragma once

#include <cstdint>

#include "sim/run_options.hpp"
#include "sim/run_result.hpp"
#include "worlds/views/view_users.hpp"

namespace artillery::sim {

/// Runs one seed of a chain whose view changes. Replicas crash, pause, are cut off and return, and the chain repairs
/// itself. Everything that the options do not fix is drawn from the seed.
///
/// Besides the invariants, the run checks that no replica deletes its copy before it receives another, or finds
/// committed data that the chain lacks. A forced chain must begin with a replica of the newest view, in an epoch that
/// the lost chain cannot reach.
[[nodiscard]] run_result run_view_seed(std::uint64_t seed, const run_options& options = {});

/// Runs such a chain with other parameters or other users.
[[nodiscard]] run_result run_views(std::uint64_t seed, const run_options& options, view_swarm swarm,
                                   const view_users_maker& make_users);

}  // namespace artillery::sim
