#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/node_id.hpp"

/// @file
/// What replicas and clients report of their own work.

namespace artillery::replication {

/// Counters of a replica. They only increase.
struct replica_counters {
  std::uint64_t writes = 0;             ///< log records that this replica created as head
  std::uint64_t duplicate_writes = 0;   ///< repeated writes that were answered with the result of an earlier attempt
  std::uint64_t failed_conditions = 0;  ///< writes and transactions whose condition did not hold
  std::uint64_t refused_busy = 0;       ///< requests that were refused since too many were in progress
  std::uint64_t refused_epoch = 0;      ///< messages that were rejected because of another epoch, chain or incarnation
  std::uint64_t local_reads = 0;        ///< strong reads that were answered without a message to another replica
  std::uint64_t dirty_reads = 0;        ///< strong reads that required a request to the tail
  std::uint64_t stale_reads = 0;        ///< bounded and eventual reads that this replica answered
  /// Reads that waited until this replica held all writes that their session token had seen.
  std::uint64_t held_back_reads = 0;
  /// Reads that were rejected because writes that their session token had seen were lost.
  std::uint64_t void_tokens = 0;
  std::uint64_t watermark_queries = 0;  ///< requests to the tail for its commit watermark, each for one or more reads
  std::uint64_t watermark_answers = 0;  ///< answers with the commit watermark that this replica sent as tail
  std::uint64_t appended_records = 0;   ///< log records received from the predecessor
  std::uint64_t append_frames = 0;      ///< frames of log records sent to the successor
  std::uint64_t resent_records = 0;     ///< log records that were sent again over a new link
  std::uint64_t acks = 0;               ///< acknowledgements sent to the predecessor
  std::uint64_t links_opened = 0;       ///< connections to other replicas that were opened
  std::uint64_t links_lost = 0;         ///< connections to other replicas that were lost
  std::uint64_t hints = 0;              ///< hints about neighbours; hints about other nodes are not counted
  std::uint64_t views = 0;              ///< views that this replica adopted
  std::uint64_t proposals = 0;          ///< views that this replica proposed to the authority
  /// Number of times that this replica had to wait for leases to end after it became the tail.
  std::uint64_t gates_waited = 0;
  std::uint64_t gates_ended_early = 0;  ///< number of these waits that the voters ended early
  /// Number of these waits that ended early because every dropped replica confirmed that it had stopped.
  std::uint64_t gates_confirmed = 0;
  std::uint64_t freezes = 0;  ///< number of times that this replica, as tail, suspended commits to promote a learner
  std::uint64_t learners_promoted = 0;  ///< learners that this replica promoted as tail
  std::uint64_t checkpoints = 0;        ///< snapshots that this replica sent to learners as tail
  /// Learners that this replica dropped as tail, because they lagged too far behind or their copy failed.
  std::uint64_t learners_expelled = 0;
  std::uint64_t malformed = 0;            ///< frames that were invalid or out of order
  std::uint64_t checksum_mismatches = 0;  ///< values that were damaged in transit
  std::uint64_t store_failures = 0;       ///< exceptions that the store threw
  std::uint64_t forwarded_writes = 0;     ///< writes of clients that this replica passed on towards the head
  std::uint64_t queries = 0;              ///< reads of several objects, and pages of scans, that were answered
  std::uint64_t changes_sent = 0;         ///< changes that were sent to watches
  std::uint64_t watches_compacted = 0;    ///< watches that needed changes that were no longer kept
  std::uint64_t expired_objects = 0;      ///< objects that this replica erased as head, since their lifetime was over
  std::uint64_t refused_requests = 0;     ///< transactions and commands that ended with an error at this head
  std::uint64_t records_from_disk = 0;    ///< records that this replica, as tail, sent to learners from its log on disk
  /// Reads, requests for the watermark, watches and backups that waited for the renewal of a lease.
  std::uint64_t lease_waits = 0;
  std::uint64_t slow_replicas = 0;  ///< times that this replica proposed a view without one that fell behind
};

/// Size and speed of a replica's disk. All members are 0 for a replica without a `directory`.
struct disk_figures {
  /// Size of the log, with its copy of the objects. A storage engine's files and data that was set aside do not count.
  std::uint64_t log_bytes = 0;
  /// Average time of the latest syncs; while `is_slow`, that of the latest slow one. A sync in progress counts, too.
  duration sync_time{};
  bool is_slow = false;     ///< syncs have taken 200 ms or more for several seconds
  bool is_stalled = false;  ///< the sync in progress has taken a second or more
};

/// The size that a chain stores for itself: see `node::async_resize`.
struct chain_size {
  std::uint64_t serial = 0;  ///< counts the resizes of the chain; 0: it stores no size
  std::size_t replicas = 0;  ///< overrides `replica_config::replicas_wanted`
  /// True once the chain has dropped its surplus replicas. Replicas that are added later stay.
  bool is_trimmed = false;
  std::vector<node_id> keep = {};  ///< nodes that must be among the remaining replicas

  /// Returns true if the chain stored this size later than `other`.
  [[nodiscard]] bool follows(const chain_size& other) const noexcept {
    return serial != other.serial ? serial > other.serial : is_trimmed && !other.is_trimmed;
  }

  friend bool operator==(const chain_size&, const chain_size&) = default;
};

/// Snapshot of a client's connection to its chain.
struct client_status {
  /// Time since which the client has had no connection to the head or to a replica that passes writes on to the head.
  /// Not set if there is such a connection, or if the client has not tried to connect yet.
  std::optional<time_point> cut_off_since;
  /// Start time of the earliest write without an answer, including writes that are still in progress. Writes that were
  /// given up count only until another write is answered.
  std::optional<time_point> unanswered_since;
  /// The cluster of the replica that last refused this client for its `cluster`. Empty if none did, or it did not say.
  std::string other_cluster = {};
  /// When the last strong read timed out, if all have done so for six seconds. An answer or a new view clears it.
  std::optional<time_point> reads_failed_at = {};
  /// The same for writes. An answer that comes after the deadline does not clear it.
  std::optional<time_point> writes_failed_at = {};
  chain_size size = {};  ///< the newest one that a connected replica has reported
};

/// Counters of a client. They only increase.
struct client_counters {
  std::uint64_t reads = 0;                ///< reads that were answered
  std::uint64_t writes = 0;               ///< writes that were answered
  std::uint64_t local_reads = 0;          ///< reads that a replica answered without a message to another replica
  std::uint64_t retries = 0;              ///< attempts after the first one
  std::uint64_t refused_busy = 0;         ///< attempts that were rejected with `busy`
  std::uint64_t outcomes_unknown = 0;     ///< writes that ended with `errc::outcome_unknown`
  std::uint64_t timed_out = 0;            ///< operations that ended with `errc::timed_out`
  std::uint64_t sessions = 0;             ///< sessions that were opened
  std::uint64_t views = 0;                ///< views that were received
  std::uint64_t links_opened = 0;         ///< connections to replicas that were opened
  std::uint64_t links_lost = 0;           ///< connections to replicas that were lost
  std::uint64_t malformed = 0;            ///< frames that were invalid
  std::uint64_t checksum_mismatches = 0;  ///< values that were damaged in transit
};

}  // namespace artillery::replication
