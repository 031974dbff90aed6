#pragma once

#include <cstddef>
#include <cstdint>

#include "artillery/detail/enum_names.hpp"
#include "base/mutant.hpp"

namespace artillery::replication::machines {

/// Mistakes in the rules of the replicated log, as mutants. The simulator must find each of them.
enum class log_mutation : std::uint8_t {
  none,
  retry_goes_last,           ///< L1: refused entries are queued behind later ones
  repeats_unknown,           ///< L1: entries with an unknown outcome are sent again
  applies_whole_batch,       ///< L2: a machine that continues within a batch gets all of it
  barrier_shares_query,      ///< L3: a barrier uses a query that began before it
  barrier_skips_apply,       ///< L3: a barrier ends when the journal has the entries
  window_ignores_sync,       ///< L4: the window is trimmed behind entries that are not on disk yet
  trims_behind_applied,      ///< L5: the journal is trimmed behind what the machine has not made durable
  applies_in_snapshot,       ///< L6: entries are applied before the machine has fixed the state of its snapshot
  forgets_partial_load,      ///< L6: a load that a crash interrupted is not repeated
  forgets_partial_snapshot,  ///< L6: a receiver that restarts begins its transfer again
  leaves_silent_donor,       ///< L6: a receiver does not wait for its donor
  drops_silent_receiver,     ///< L6: a donor keeps its snapshot only while requests arrive
  restart_ends_hold,         ///< L6: a donor that restarts erases its snapshot
  replaces_sent_snapshot,    ///< L6: a donor writes a newer snapshot during a transfer
  limits_snapshot_duration,  ///< L6: progress does not restart `snapshot_timeout`
  full_receiver_asks,        ///< L6: a receiver without space keeps asking for snapshots
  rate_saves_up,             ///< a donor that was idle exceeds its rate limit
  folder_is_not_synced,      ///< L6: the files in a snapshot's folder are not synced
  loads_unverified_files,    ///< L6: a machine gets a folder that was not verified
  ignores_lost_position,     ///< L7: a node continues with entries that the chain lacks
  window_skips_stalled,      ///< L4: the window waits only for complete replicas
  continues_unrecovered,     ///< L10: a machine that has thrown continues although it cannot recover
  ignores_history_id,        ///< L7: only the index of a machine is checked
  forgets_adoption,          ///< L12: a start without the call ignores a refused or unfinished adoption
  adopts_without_snapshot,   ///< L12: a state in memory is adopted before it is durable
  takes_rival_adoption,      ///< L12: any adoption at the same index counts as this node's
  adopts_old_history,        ///< L12: the adopted state keeps its history id
  overtakes_adopter,         ///< L12: a first entry is sent while another node adopts
  appends_to_one_copy,       ///< L12: entries follow a state with fewer copies than `replicas_min`
  replaces_older_database,   ///< L12: a snapshot replaces a database whose index lies before the adopted one
  takes_data_for_empty,      ///< L12: a state machine at index 0 counts as empty, although it reports data
  skips_first_comparison,    ///< L8: a machine serves before its digest was compared
  outvoted_serves,           ///< L8: barriers pass at an outvoted machine
  forgets_verdict,           ///< L8: a restart ends the verdict
  digest_takes_late_index,   ///< L8: a digest that resumes gets the index at which it ends
  repairs_during_digest,     ///< L8: loads and recoveries do not wait for a running digest
  digests_never_rest,        ///< L8: a slow digest is computed at each multiple of the interval
  digests_meet_by_chance,    ///< L8: each node chooses the indexes of its digests by its own timer
  status_misses_others,      ///< a report of another node does not wake the waits for a status
  ignores_digest_version,    ///< L8: digests of different versions are compared
  appends_for_nobody,        ///< L1: entries are sent although no machine can apply them
  waits_for_follower,        ///< L13: the writers wait for the state machine of a follower
  follower_is_copy,          ///< L13: a follower counts as a complete replica
  wait_ends_early,           ///< `async_wait_applied` ends one entry too early
  resets_before_repair,      ///< L9: a damaged journal is emptied, and then copied
  names_no_predecessor,      ///< L1: the head may take an append although it has refused the one before
  resends_behind_unknown,    ///< L1: the appends behind one with an unknown outcome count as refused
  flush_misses_commit,       ///< a commit does not mark the entries as changed
  // Scenarios find the following ones, since seeds seldom reach their situations.
  copy_is_witness,          ///< L8: a copy votes against a node that has never had its digest
  restart_forgets_copy,     ///< L8: a copy votes as an original after a restart
  copy_never_votes,         ///< L8: a copy does not even vote against nodes that have had its digest
  copies_never_meet,        ///< L8: a new copy waits for the next regular digest
  copies_end_contest,       ///< L8: a state machine and its copy supply snapshots against a third one
  fault_takes_snapshot,     ///< L10: a machine that may recover asks for a snapshot at once
  transfer_stops_retries,   ///< L10: a machine is not retried while a snapshot arrives
  backup_deposes_leader,    ///< L11: the snapshot of a backup counts as a blocked leader
  replaces_unchecked,       ///< L7: a snapshot replaces a database whose marker the chain has not checked
  retries_same_group,       ///< L10: entries that have failed together are passed together again
  barrier_ignores_adopter,  ///< L12: barriers pass on an empty log while another node adopts
  takes_missing_history,    ///< L7: a state machine that has lost its history id is checked only by its index
  term_outruns_epoch,       ///< L11: a term begins in the epoch of the one before
  skip_needs_no_hold,       ///< L14: a report from before the hold counts as a confirmation
  skip_ignores_silence,     ///< L14: a node that does not answer counts as one that has not applied the entry
  skip_ignores_open_call,   ///< L14: a node confirms a hold during a call with that entry
  restart_forgets_skips,    ///< L14: a node does not read its record of the skips
  applied_skip_serves,      ///< L14: a node that has applied a skipped entry continues
  donor_ignores_skips,      ///< L14: a node that does not know of a skip gets a snapshot from after it
  hold_never_ends,          ///< L14: only the node that has begun a hold releases it
  forgets_fatal_snapshot,   ///< L6: a node keeps writing snapshots that end its process
  keeps_donor_address,      ///< L6: a receiver calls its restarted donor at the former address
  forgets_fatal_entry,      ///< L10: a start does not read where the last process has ended
  stream_outlasts_start,    ///< L6: a node that restarts offers its streamed snapshot
  setting_adopts_any,       ///< L12: `log_config::adopt` also takes an empty database, or one with a marker
};

inline constexpr std::size_t log_mutations = static_cast<std::size_t>(log_mutation::setting_adopts_any) + 1;
inline constexpr auto log_mutation_names = detail::enumerator_names<log_mutation, log_mutations>();

using detail::mutant;

/// Both mutants need the whole report of a follower among those of the other nodes.
[[nodiscard]] inline bool counts_followers() noexcept {
  return mutant(log_mutation::waits_for_follower) || mutant(log_mutation::follower_is_copy);
}

}  // namespace artillery::replication::machines
