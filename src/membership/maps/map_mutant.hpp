#pragma once

#include <cstddef>
#include <cstdint>

#include "artillery/detail/enum_names.hpp"
#include "base/mutant.hpp"

namespace artillery::membership {

/// Mutants of shared state. `./dev sim mutants maps` finds them.
enum class map_mutation : std::uint8_t {
  none,
  tears_writes,              ///< only one key of a write changes
  applies_after_gap,         ///< a delta is applied although it starts above the copy's version
  mixes_generations,         ///< a delta is applied to a copy of another generation
  ignores_checksums,         ///< a copy stays although it differs from its source
  takes_older_copies,        ///< any other stamp replaces a copy
  keeps_earlier_map,         ///< a process that never writes does not replace the map of an earlier one
  ignores_collection,        ///< a copy that has missed a collected tombstone receives a delta
  forgets_collection,        ///< a whole map counts as having all tombstones
  keeps_all_tombstones,      ///< tombstones are never collected
  publishes_unsaved,         ///< a version is published while it is being saved
  ignores_failed_saves,      ///< a write succeeds although its save has failed
  trusts_file_after_error,   ///< a failed save counts as having left the file unchanged
  hides_failures,            ///< the map of a failed or departed member is not marked
  drops_maps_of_failed,      ///< such a map is dropped at once
  keeps_forgotten_maps,      ///< a map stays although its owner is no longer listed
  takes_forgotten_maps,      ///< a forgotten map returns without its owner
  forgets_last_stamp,        ///< a forgotten map may return as an older copy
  ignores_memory_limit,      ///< all copies are taken
  hides_incomplete,          ///< a copy is not marked when a newer one does not fit
  keeps_dead_maps_first,     ///< the map of an absent owner never makes room
  forgets_evicted_stamp,     ///< an evicted map may return as an older copy
  takes_rollbacks,           ///< a copy from an older file is taken in the same generation
  ignores_refusals,          ///< an owner keeps a generation that a reader has refused
  shows_expired_keys,        ///< a key stays until its owner erases it
  keeps_expired_keys,        ///< an owner does not erase its expired keys
  ignores_renewals,          ///< a write of the same value keeps the earlier expiry
  sends_clock_times,         ///< a message has times of the sender's clock instead of remaining times
  ignores_transfer_time,     ///< remaining times count from the end of a long frame
  ignores_downtime,          ///< remaining times in a file count from the restart
  trusts_older_relays,       ///< keys that came through a member of version 3 never expire
  trusts_queued_expiries,    ///< a message that has waited during a pause counts as new
  duplicates_transfers,      ///< a short stall causes a request to another member
  sends_no_receipts,         ///< the sender of a long frame does not learn of its progress
  no_map_gossip,             ///< a change waits for a comparison
  no_map_repair,             ///< another digest never causes a comparison
  repairs_whole_maps,        ///< each request is answered by the whole map
  compares_without_end,      ///< a lasting difference causes a comparison at each ping
  drops_named_seeds,         ///< the address of a seed's name is dropped when the member there leaves
  slow_named_seeds,          ///< such an address is tried as rarely as any other
  join_ignores_discovery,    ///< the search ends before the first round of discovery
  join_ignores_look_ups,     ///< the search ends while a name is being resolved
  join_ignores_seeds,        ///< the search ends while a seed may still answer
  syncs_with_newcomers,      ///< a node compares its state with the newest members
  sync_ends_at_offers,       ///< a node counts as synchronised before the offered maps have arrived
  sync_awaits_refused_map,   ///< a node waits for a map that does not fit
  sync_awaits_blocked,       ///< a node waits for a member that accepts no streams
  leaves_before_join,        ///< a leave does not wait, although writes are undelivered
  delays_every_leave,        ///< a leave waits, although nothing was written
  leave_waits_too_long,      ///< a leave waits for the join until `leave_timeout`
  drops_early_events,        ///< broadcasts from before the join do not count as undelivered
  skips_events_of_others,    ///< a lone member begins after the events that a group of new ones has
  hides_undelivered,         ///< a leave that reached nobody is not reported
  leaves_without_hand_over,  ///< a member leaves before another one has its last write
};

inline constexpr auto map_mutation_names =
    detail::enumerator_names<map_mutation, static_cast<std::size_t>(map_mutation::leaves_without_hand_over) + 1>();

using detail::mutant;

}  // namespace artillery::membership
