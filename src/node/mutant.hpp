#pragma once

#include <cstddef>
#include <cstdint>

#include "artillery/detail/enum_names.hpp"
#include "base/mutant.hpp"

namespace artillery::detail {

/// Mistakes in the rules of a node, as mutants. `./dev sim nodes` or a test must find each of them.
enum class node_mutation : std::uint8_t {
  none,
  spares_found_again,       ///< a node that does not vote founds a chain, though its directory was part of another one
  voters_need_replica,      ///< a node learns the voters of its chain only from a replica that serves
  founds_beside_data,       ///< nodes found an empty chain while a member with other settings holds data
  forgets_absent_data,      ///< they do so while that member restarts
  ignores_other_folder,     ///< a lone node with data acts like a new node if `expect` is above 1
  client_leaves_lone_node,  ///< a client changes from a lone node to a shared chain that runs beside it
  refuses_older_copy,       ///< no chain can be forced with a copy that a later view has dropped
  withdraws_before_votes,   ///< a shrinking chain drops replicas that still vote
  shrink_drops_last_copy,   ///< it keeps only replicas without a disk or without a complete log
  shrink_ignores_keep,      ///< it drops nodes that the resize must keep
  shrinks_unconfirmed,      ///< the head shrinks the chain although a replica reports another view or size
  forgets_size,             ///< a chain that begins again loses its size
  settles_unasked,          ///< a wait for the chain to settle relies on what its own node knows
  resizes_beyond_nodes,     ///< a size above the available nodes is accepted
  replaces_voter_early,     ///< a voter that still has its replica is replaced before `replace_after` has passed
  swaps_two_voters,         ///< one hand-over replaces two voters
  removes_absent_voter,     ///< an absent voter is removed without a successor
  ignores_replace_voters,   ///< absent voters are replaced although that is switched off
  never_replaces_voter,     ///< an absent voter keeps its vote
  voters_ignore_zones,      ///< a majority of the votes stays in one zone
  asks_former_voters,       ///< a node whose known voters are all gone never finds the present ones
  health_ignores_log,       ///< no finding shows that the state machine of a node has failed or is catching up
  health_ignores_outage,    ///< no finding is critical while a node has no chain
  health_counts_spares,     ///< a finding about missing copies stays as long as the cluster has a spare node
  client_uses_any_chain,    ///< the client of a node adopts each view with a higher epoch, even one of another chain
  serves_when_superseded,   ///< a node goes on serving a chain that a recovery has replaced
  lone_node_ignores_chain,  ///< a re-imaged node serves a private chain beside its cluster
  sizes_by_own_expect,      ///< each node takes the size of a chain that stores none from its own `expect`
  votes_stay_behind,        ///< a voter without a replica keeps its vote until `replace_after` has passed
  leaves_as_leader,         ///< a node leaves without resigning from its term
  bars_replaced_node,       ///< the chain never admits a node again that was replaced
  evicts_without_witness,   ///< a replica becomes the only one by its own accusation
  needs_lossless_network,   ///< each lost answer of a witness begins the confirmation anew
  relies_on_leaving_node,   ///< a node that leaves counts as a copy
  joins_with_unsaved_writes,  ///< a node joins a successor although that loses writes
  forces_before_lineage,      ///< a node forces a chain before its directory records that
  settles_without_log,        ///< a replica counts as complete while its state machine catches up
  ignores_cut_links,          ///< a node may stop although two voters do not reach each other
  // The following ones belong to `./dev sim operations`.
  forgets_silent_nodes,     ///< a call takes a node for gone that has answered it, and has then been declared failed
  retry_forgets_offers,     ///< the retry of a leave does not wait for a silent node that has offered to the first call
  leaves_with_last_copy,    ///< a node leaves without checking what the others hold
  leaves_with_majority,     ///< a node leaves although the majority needs its vote, and a successor exists
  keeps_one_copy,           ///< a leave needs only one other copy in a chain of three
  bare_voter_goes,          ///< a needed voter without a replica does not wait for the copies of others
  votes_wait_for_copy,      ///< only a replica takes the vote of a node that leaves or is absent
  ignores_nomination,       ///< a node leaves while the head makes it a voter
  waits_before_restart,     ///< a node that will return waits like one that will not
  recovers_past_silence,    ///< a recovery takes a silent node for one without a copy
  restarts_uncompared,      ///< the last replica restarts its chain without asking the other nodes
  forgets_twin,             ///< a node does not record that another process has displaced it
  settles_before_shards,    ///< a wait for a cluster of shards ends as soon as its root has settled
  skips_root_confirmation,  ///< a resize of shards does not check that the root has followed it
};

inline constexpr std::size_t node_mutations = static_cast<std::size_t>(node_mutation::skips_root_confirmation) + 1;
inline constexpr auto node_mutation_names = enumerator_names<node_mutation, node_mutations>();

}  // namespace artillery::detail
