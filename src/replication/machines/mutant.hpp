#pragma once

#include <cstddef>
#include <cstdint>

#include "artillery/detail/enum_names.hpp"
#include "base/mutant.hpp"

namespace artillery::replication::machines {

/// Mistakes in the rules of the replicated log, as mutants. The simulator must find each of them.
enum class log_mutation : std::uint8_t {
  none,
  retry_goes_last,        ///< L1: refused entries are queued behind later ones
  repeats_unknown,        ///< L1: entries with an unknown outcome are sent again
  applies_whole_batch,    ///< L2: a machine that continues within a batch gets all of it
  barrier_shares_query,   ///< L3: a barrier uses a query that began before it
  barrier_skips_apply,    ///< L3: a barrier ends when the journal has the entries
  window_ignores_sync,    ///< L4: the window is trimmed behind entries that are not on disk yet
  trims_behind_applied,   ///< L5: the journal is trimmed behind what the machine has not made durable
  applies_in_snapshot,    ///< L6: entries are applied before the machine has fixed the state of its snapshot
  forgets_partial_load,   ///< L6: a load that a crash interrupted is not repeated
  ignores_lost_position,  ///< L7: a node continues with entries that the chain lacks
};

inline constexpr std::size_t log_mutations = static_cast<std::size_t>(log_mutation::ignores_lost_position) + 1;
inline constexpr auto log_mutation_names = detail::enumerator_names<log_mutation, log_mutations>();

using detail::mutant;

}  // namespace artillery::replication::machines
