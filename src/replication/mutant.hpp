#pragma once

#include <cstddef>
#include <cstdint>

#include "artillery/detail/enum_names.hpp"
#include "base/mutant.hpp"

namespace artillery::replication {

/// Mistakes that are easy to make with the rules of the protocol, as mutants: each is planted at the line of its rule.
/// The tests enable one at a time and check that the simulator finds it. In every other build `mutant` is a constant
/// false, so no mutant is compiled.
enum class mutation : std::uint8_t {
  none,
  no_seq_check,                ///< R4: a replica takes records of an older link too, whatever their place
  no_resend,                   ///< R4: records in flight on a broken link are not sent again
  no_fence,                    ///< R3: an unknown replica (another incarnation) is taken for a member
  commit_before_tail,          ///< R5: the head answers before the tail has the record
  commit_in_the_middle,        ///< R5: a replica commits what it receives, though it is not the tail
  no_lease_check,              ///< R6: a lease never ends
  lease_from_answer,           ///< R6: a lease counts from the grant, not from the request
  joins_sent_query,            ///< R7: a read joins a query that was sent before the read arrived
  clock_before_read,           ///< R7: the last check uses the time of the step, sampled before the read
  tail_answers_without_lease,  ///< R7: the tail reports its watermark even without a lease
  token_ignored,               ///< a read is answered whatever its session token has seen
  skips_dirty_check,           ///< R7: a dirty object is answered from memory
  answers_clean_when_dirty,    ///< R7: a dirty object is answered at the own commit, without the tail
  answers_newest_after_query,  ///< R7: the tail is asked for its watermark, but the newest version is returned
  bound_from_newest_record,    ///< a bound in time counts from the newest record above the commit, not from the oldest
  dedup_off,                   ///< R10: the head does not look up requests in its table
  dedup_committed_only,        ///< R10: the head's table covers committed records only
  sessions_at_head_only,       ///< R10: only the head keeps the table of sessions
  failed_condition_answered_early,  ///< R10: a failed condition is answered before its record is committed
  retry_is_new_request,             ///< R10: a client retries under another number
  unknown_said_as_failed,           ///< R10: a client that gives up a write reports that it did not happen
  resends_after_session,            ///< R10: a write that was tried in a session that ended is repeated in the next one
  cas_on_stale_state,               ///< conditions are evaluated against committed state
  versions_by_seq,                  ///< versions are compared by seq alone
  drops_version_early,              ///< R11: a commit drops all but the newest version, committed or not
  keeps_old_versions,               ///< R11: the store is not notified of commits
  no_window,                        ///< the head accepts writes without a limit
  no_waiting_limit,                 ///< any number of reads may wait for the tail
  results_never_dropped,            ///< results are kept though their client no longer waits for them
  no_client_limit,                  ///< any number of clients is accepted
  keeps_older_reader,               ///< a member's old links for queries stay open
  cancel_ignored,                   ///< a cancelled read is answered all the same
  partial_series_is_final,          ///< R10: a client accepts a part of a series though another attempt may add puts
  series_skips_refused,             ///< R10: the head goes on with a series after a put that it has refused
  series_beyond_results,            ///< R10: a client sends a series with more puts than the head keeps results
  delayed_ack_without_timer,        ///< R5: a delayed acknowledgement waits for the next input
  notice_beyond_commit,             ///< R5: at the tail's notice, the head commits all that it has sent
  upkeep_misses_frames,             ///< a flush skips its upkeep after any frame
  no_gate,                          ///< R8: a new tail opens at once, though others may still hold a lease
  upkeep_misses_usage,              ///< a flush does not examine the space after a write or a measurement
  commits_before_opening,           ///< R8: a new tail commits new records before its gate ends
  exposes_before_opening,           ///< R8: a new tail reports its watermark before it opens, even without the right to
  right_by_position,                ///< R8: the former tail may report its watermark, even if it never had the right to
  right_kept_while_frozen,          ///< R8: a tail that was frozen in the epoch before counts as open there
  opens_without_committing,         ///< R8: a tail opens without committing what it holds in the same step
  opens_while_frozen,               ///< R8: a frozen tail opens when its gate ends
  append_without_gate,              ///< R8: an appended tail ignores the gate that it inherits
  early_before_adoption,      ///< R8: a report of the voters from before this epoch was adopted ends its gate early
  one_confirms_for_all,       ///< R8: one of the awaited readers confirms, and all count as confirmed
  readers_left_out,           ///< R1: the readers of the epoch before are left out though its tail may not have opened
  adopts_unchosen,            ///< R2: a proposed view is taken for a chosen one
  token_by_seq,               ///< session tokens are compared by seq alone
  takes_other_epochs,         ///< R3: frames of other epochs are accepted
  renewal_of_later_question,  ///< R6: the grant of one request counts from a later request
  uses_full_lease,            ///< R6: a replica requests a short lease, and uses it for the view's whole lease
  trusts_grant,               ///< R6: a read that waits for a lease is answered on its grant, without the clock
  gate_of_own_lease,          ///< R8: a tail waits only as long as its own short lease lasts
  lease_ignores_slew,         ///< R6: a replica uses its lease to the end, though its clock may be slewed
  gate_omits_margin,          ///< R8: a gate omits the margin of a lease, though older releases read during it
  commits_while_frozen,       ///< R9: a tail goes on committing while it promotes a learner
  learner_not_caught_up,      ///< R9: a learner is promoted whatever it holds
  thaws_unfenced,             ///< R9: a tail thaws though its proposal may still be chosen
  checkpoint_without_sessions,  ///< R10: a checkpoint contains no sessions
  checkpoint_counts_early,      ///< R9: a learner counts as synchronised before its checkpoint is complete
  copies_ignore_room,           ///< neither the planner nor the target keeps a new copy out of the room of other chains
  copies_again_at_once,         ///< a learner that has discarded a copy for lack of room asks for the next at once
  view_change_ends_copy,        ///< R9: a checkpoint starts over in each view, even with the same tail
  part_revives_erased,          ///< R9: a part of a checkpoint brings back an object that a record has erased
  part_overwrites_record,       ///< R9: a part of a checkpoint replaces the newer version that a record has brought
  records_before_sessions,      ///< R10: records overtake the sessions of a checkpoint
  force_despite_majority,       ///< a new chain is forced though a majority of the voters answers
  force_of_stale_copy,          ///< a new chain is forced with a replica that is known to be excluded
  forced_keeps_generation,      ///< a forced view gets an epoch that the lost chain may still reach
  forced_knows_all_readers,     ///< a forced view waits only for the leases that its replica knows of
  asks_before_reading,          ///< R12: the authority is asked before the object is read
  counts_before_sync,           ///< R5: records in memory count as on disk
  commits_by_own_disk,          ///< R5: the tail commits what is on its own disk, without regard to the others
  tail_answers_on_arrival,      ///< R5: the tail answers a writer before it commits the record
  opens_with_held,              ///< R8: a durable tail opens with records that are only in memory
  append_counts_held,           ///< R9: a learner counts as caught up by records that are only in memory
  resumes_its_epoch,            ///< R14: a restarted replica continues in its former epoch
  restarted_takes_part,         ///< R14: a restarted replica takes part in a later view that others chose
  takes_former_restart,         ///< R14: a view of itself alone from an earlier life counts as its own proposal
  reopens_when_dropped,         ///< R14: a restarted replica that is no longer listed starts the chain again
  cuts_at_start,                ///< R2: uncommitted records are cut before the replica knows that it was dropped
  trusts_what_it_read,          ///< R14: what was read back at the start counts as on disk
  copies_uncommitted,           ///< a copy on disk begins before its records are committed, and lacks their effects
  backs_up_uncommitted,         ///< a backup begins before its records are committed, and lacks their effects
  counts_any_disk,              ///< R14: a replica restarts the chain though the chain did not wait for its disk
  whole_before_engine,          ///< the log says that a checkpoint is complete before the engine has it on disk
  trusts_its_name,              ///< a process that has just started takes itself for the replica that the view lists
  writes_in_first_epoch,        ///< the head accepts writes before the first epoch has ended
  forgets_when_dropped,         ///< R2: a dropped replica erases its copy before it receives another
  accuses_without_witness,      ///< S3: a replica that answers late is dropped, even if all others are as slow
  believes_own_links,           ///< a replica drops the others at once when none answers it
  serves_before_checkpoint,     ///< a new tail answers before it has committed what its checkpoint brought
  acks_with_few_copies,         ///< a write in flight is acknowledged after the view has shrunk below `replicas_min`
  restarts_any_view,            ///< a restart that was requested for the replicas of one view replaces a later view
  shorter_log_restarts,         ///< R14: the first replica of the view restarts the chain without comparing logs
  disk_continues_any_log,       ///< R4: the tail sends records from its disk without comparing the learner's last one
  erases_unshared_data,         ///< R15: a learner erases committed records that the chain lacks
  erases_only_disk,             ///< R15: a learner erases its log although no replica has a disk
  restart_erases_engine,        ///< R15: a node that begins an empty chain clears an engine whose log was lost
  engine_cleared_early,         ///< R15: an engine is cleared before the log on disk has released it
  takes_foreign_position,       ///< a watch accepts a position of another history
  ignores_waiting_client,       ///< S3: an idle chain sends no probes although a client waits
  long_beat_hides_delay,        ///< S3: a replica that always answers late stays while load stretches the beat
  evicts_needed_copy,           ///< S5: a defective replica leaves although no sound copy remains
  admits_no_replacement,        ///< S5: a complete chain admits no spare for an unfit replica
  replaced_replica_stays,       ///< S5: a replica that has recovered stays beside its replacement
  keeps_damaged_store,          ///< S5: a damaged replica returns without a checkpoint
  copies_damaged_store,         ///< S5: a damaged tail begins a checkpoint, which erases the learner's copy
  damaged_drops_intact,         ///< S5: a damaged replica drops the last intact ones when they fail
  readmits_full_disk,           ///< a replica that was evicted for its full disk returns when the tail is tight
  last_copy_gives_way,          ///< the last replica ends when another process with its node id appears
  one_condition_suffices,       ///< a transaction succeeds if its first condition holds
  command_survives_exception,   ///< the changes of a command that threw are applied
  plan_applied_again,           ///< R10: the head evaluates a repeated transaction or command again
  scan_ignores_dirty,           ///< R7: a query is answered at the own commit though one of its objects is dirty
  cursor_starts_over,           ///< a later page begins with the first key of the range
  watch_repeats_position,       ///< a watch gets the changes at its position again
  watch_ignores_gap,            ///< a replica serves a watch whose position lies before its history
  former_is_committed,          ///< the former version of a change ignores writes that are not committed yet
  deadline_from_reading,        ///< a lifetime counts from up to a second before the write
  new_head_ignores_slew,        ///< a new head assumes that its clock ran no faster than that of the former head
  new_head_never_expires,       ///< nothing expires after the first change of the view
  pieces_end_with_upload,       ///< the pieces of a large value keep the deadline of their upload
  suffix_beside_copy,           ///< the log has only the suffix of an append, though a copy may have a later version
  session_row_stays,            ///< the reserved object of a session is left behind when the session ends
  deadline_stays,               ///< a replica reports a deadline for work that it never does, so it stays in the past
  refuses_larger_records,       ///< a replica refuses records with values above its own limit
  long_frames_are_silence,      ///< a peer counts as silent while a long frame is on its way
  absence_uncounted,            ///< an answer that an object is absent does not say how much of the log it reflects
  holder_misses_loss,           ///< the holder of a lock no longer observes its object once a watch has failed
  grace_outlasts_lock,          ///< a holder that cannot renew its session begins to stop when the lock expires
  session_ignores_slew,         ///< a client counts on its session for nearly the whole time to live
  newcomer_jumps_queue,         ///< a new waiter for a lock tries to take it although others wait
  expiring_lock_is_granted,     ///< a caller gets a lock whose session ends within the grace
  own_lock_counts_as_busy,      ///< a retried write mistakes its first attempt for another holder
  waiter_never_evicts,          ///< a waiter stays behind an entry whose own waiter has ended
  trims_by_earlier_view,        ///< L4: a batch leaves the window on a report of an earlier view
  window_ignores_dirty,         ///< L3: a query of the window does not ask the tail while an append is in flight
  sends_late_calls,             ///< an overloaded client sends its oldest call, even if no time is left for the answer
  always_asks_tail,             ///< every strong read asks the tail: correct, but pointless
};

inline constexpr std::size_t mutations = static_cast<std::size_t>(mutation::always_asks_tail) + 1;
inline constexpr auto mutation_names = detail::enumerator_names<mutation, mutations>();

/// Whether random seeds find this mutant. The others do harm only in an order of events that none of thousands of seeds
/// draws. The tests in tests/sim/ whose names end in _mutants_test.cpp play these orders.
[[nodiscard]] constexpr bool is_found_by_seeds(mutation which) noexcept {
  switch (which) {
    case mutation::accuses_without_witness:
    case mutation::ignores_waiting_client:
    case mutation::long_beat_hides_delay:
    case mutation::evicts_needed_copy:
    case mutation::admits_no_replacement:
    case mutation::replaced_replica_stays:
    case mutation::keeps_damaged_store:
    case mutation::copies_damaged_store:
    case mutation::damaged_drops_intact:
    case mutation::readmits_full_disk:
    case mutation::believes_own_links:
    case mutation::counts_any_disk:
    case mutation::disk_continues_any_log:
    case mutation::early_before_adoption:
    case mutation::engine_cleared_early:
    case mutation::erases_unshared_data:
    case mutation::forced_knows_all_readers:
    case mutation::gate_of_own_lease:
    case mutation::grace_outlasts_lock:
    case mutation::holder_misses_loss:
    case mutation::last_copy_gives_way:
    case mutation::new_head_ignores_slew:
    case mutation::newcomer_jumps_queue:
    case mutation::opens_with_held:
    case mutation::part_overwrites_record:
    case mutation::part_revives_erased:
    case mutation::records_before_sessions:
    case mutation::erases_only_disk:
    case mutation::restart_erases_engine:
    case mutation::restarted_takes_part:
    case mutation::restarts_any_view:
    case mutation::acks_with_few_copies:
    case mutation::right_kept_while_frozen:
    case mutation::serves_before_checkpoint:
    case mutation::session_ignores_slew:
    case mutation::shorter_log_restarts:
    case mutation::takes_foreign_position:
    case mutation::thaws_unfenced:
    case mutation::trims_by_earlier_view:
    case mutation::trusts_grant:
    case mutation::sends_late_calls:
    case mutation::trusts_what_it_read:
    case mutation::upkeep_misses_usage:
    case mutation::uses_full_lease:
    case mutation::copies_ignore_room:
    case mutation::copies_again_at_once:
    case mutation::view_change_ends_copy:
    case mutation::expiring_lock_is_granted:
    case mutation::own_lock_counts_as_busy:
    case mutation::waiter_never_evicts:
    case mutation::window_ignores_dirty: return false;
    default: return true;
  }
}

/// Whether only a chain whose view changes can reveal this mutant.
[[nodiscard]] constexpr bool concerns_views(mutation which) noexcept {
  return which >= mutation::no_gate && which <= mutation::last_copy_gives_way;
}

/// Whether only transactions, commands, queries, lifetimes or watches can reveal this mutant.
[[nodiscard]] constexpr bool concerns_objects(mutation which) noexcept {
  return which >= mutation::one_condition_suffices && which <= mutation::session_row_stays;
}

using detail::mutant;

}  // namespace artillery::replication
