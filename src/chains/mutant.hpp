#pragma once

#include <cstddef>
#include <cstdint>

#include "artillery/detail/enum_names.hpp"
#include "base/mutant.hpp"

namespace artillery::chains {

using detail::mutant;

/// Mistakes in the rules of many chains, as mutants. `./dev sim chains` must find each of them.
enum class chains_mutation : std::uint8_t {
  none,
  joins_sent_read,       ///< a request for a lease is answered by a read that was sent before it
  renews_from_cache,     ///< a lease is granted from the views that were read last, although the stamp has changed
  renews_by_weak_read,   ///< the root is read with eventual consistency
  stamps_later,          ///< the stamps are written in a second transaction, after the view
  trusts_absent_stamp,   ///< a stamp that is still absent counts as unchanged; only the explorer finds this
  ignores_rollback,      ///< a node goes on with a table that went back in time
  withdraws_early,       ///< a replica that moves away leaves its chain before the new one has joined
  erases_early,          ///< a node deletes a replica as soon as it is not wanted there
  erases_uncompared,     ///< a node deletes a replica that has no alarm, but has not compared its data with the chain
  hides_dropped_copy,    ///< a restart ignores the copies of nodes that the chain has dropped
  health_ignores_table,  ///< no finding shows that the table does not answer, or that the node has halted
  health_keeps_outage,   ///< a finding about stopped writes stays after they have resumed
  rebuilds_from_any,     ///< a rebuild ignores which copy of a chain is the most complete
  rebuilds_intact,       ///< a table is rebuilt although it is intact
  rebuilds_unfenced,     ///< a rebuild chooses the copies while replicas still run under the lost table
  rebuilds_unasked,      ///< a rebuild does not wait for the operator's consent
  rebuilds_low_epochs,   ///< the epochs of a rebuilt table are not above those in the directories
  rebuilds_former_size,  ///< a rebuild takes the number of copies from the settings, although it was resized
  advises_rebuild,       ///< the status advises a rebuild while the nodes join a rebuilt table
  keeps_former_size,     ///< running replicas keep the number of copies with which they were started
  settles_early,         ///< a resize counts as finished while replicas still move
  keeps_stalled_move,    ///< a move without progress is never abandoned
  plans_while_cut_off,   ///< a node that cannot reach the table remains the planner
  merges_past_page,      ///< a merged scan continues behind the last key of a chain that has more
  freezes_repairs,       ///< no replica is replaced while a third of the nodes are absent
  // The following ones belong to `./dev sim operations`.
  forgives_crash_loop,        ///< a node that returns again and again keeps its shards
  leaves_last_copy,           ///< a node leaves with the last copy of a chain, although another node could take it
  restarts_shard_uncompared,  ///< the last replica restarts its shard without asking the other nodes
};

inline constexpr std::size_t chains_mutations =
    static_cast<std::size_t>(chains_mutation::restarts_shard_uncompared) + 1;
inline constexpr auto chains_mutation_names = detail::enumerator_names<chains_mutation, chains_mutations>();

}  // namespace artillery::chains
