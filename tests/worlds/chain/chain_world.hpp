#pragma once

#include <cstdint>

#include "sim/run_options.hpp"
#include "sim/run_result.hpp"

namespace artillery::sim {

/// Runs a chain with a static view, clients, and readers in the replicas' own processes, under random faults. Then it
/// ends the faults and checks that the chain makes progress. If a replica is lost, the chain must instead report that
/// it has stopped, and clean objects must be readable. Checks every invariant of docs/internals/replication.md that
/// does not need view changes: those of the members after every event, and those of histories at the end.
///
/// It also checks:
/// - The log has the first puts of each series in their order, and none that an answer has excluded.
/// - A delayed acknowledgement has a timer, and the next deadline lies in the future.
/// - The work that a flush has skipped would have had no effect, and would not have changed the next deadline.
///
/// In one seed of four, a search also finds a linearizable order without the log. At most six operations of a key are
/// then open at once.
[[nodiscard]] run_result run_chain_seed(std::uint64_t seed, const run_options& options = {});

}  // namespace artillery::sim
