#include "replication/metrics.hpp"

#include <array>
#include <chrono>

#include "base/metrics.hpp"

namespace artillery::replication {
namespace {

constexpr std::array replica_rows{std::to_array<detail::metric_row<replica_counters>>({
    {"replication.writes", &replica_counters::writes, "Log records that this replica created as head"},
    {"replication.duplicate_writes", &replica_counters::duplicate_writes,
     "Repeated writes that were answered with the result of an earlier attempt"},
    {"replication.failed_conditions", &replica_counters::failed_conditions,
     "Compare-and-swaps whose condition did not hold"},
    {"replication.refused_busy", &replica_counters::refused_busy, "Requests refused because too many were in progress"},
    {"replication.refused_epoch", &replica_counters::refused_epoch,
     "Messages refused because of another epoch, chain or incarnation"},
    {"replication.local_reads", &replica_counters::local_reads,
     "Strong reads answered without a message to another replica"},
    {"replication.dirty_reads", &replica_counters::dirty_reads, "Strong reads that needed an answer of the tail"},
    {"replication.stale_reads", &replica_counters::stale_reads, "Bounded and eventual reads answered"},
    {"replication.held_back_reads", &replica_counters::held_back_reads,
     "Reads that waited for the writes of their session token"},
    {"replication.lease_waits", &replica_counters::lease_waits, "Reads that waited for the renewal of a lease"},
    {"replication.void_tokens", &replica_counters::void_tokens,
     "Reads refused because writes of their session token were lost"},
    {"replication.watermark_queries", &replica_counters::watermark_queries,
     "Questions to the tail about its commit watermark"},
    {"replication.watermark_answers", &replica_counters::watermark_answers,
     "Answers with the commit watermark, as tail"},
    {"replication.appended_records", &replica_counters::appended_records, "Log records received from the predecessor"},
    {"replication.append_frames", &replica_counters::append_frames, "Frames of log records sent to the successor"},
    {"replication.resent_records", &replica_counters::resent_records, "Log records sent again over a new connection"},
    {"replication.acks", &replica_counters::acks, "Acknowledgements sent to the predecessor"},
    {"replication.links_opened", &replica_counters::links_opened, "Connections to other replicas opened"},
    {"replication.links_lost", &replica_counters::links_lost, "Connections to other replicas lost"},
    {"replication.hints", &replica_counters::hints, "Hints about the health of neighbours"},
    {"replication.views", &replica_counters::views, "Views that this replica adopted"},
    {"replication.proposals", &replica_counters::proposals, "Views that this replica proposed"},
    {"replication.slow_replicas", &replica_counters::slow_replicas,
     "Times that this replica proposed a view without one that fell behind"},
    {"replication.gates_waited", &replica_counters::gates_waited,
     "Times that this replica waited as a new tail until earlier leases had ended"},
    {"replication.gates_ended_early", &replica_counters::gates_ended_early, "Such waits that the voters ended early"},
    {"replication.gates_confirmed", &replica_counters::gates_confirmed,
     "Such waits that ended early because every dropped replica had confirmed its stop"},
    {"replication.freezes", &replica_counters::freezes,
     "Times that this replica suspended commits as tail to promote a learner"},
    {"replication.learners_promoted", &replica_counters::learners_promoted,
     "Learners that this replica promoted as tail"},
    {"replication.learners_expelled", &replica_counters::learners_expelled,
     "Learners that this replica dropped as tail"},
    {"replication.checkpoints", &replica_counters::checkpoints, "Snapshots sent to learners"},
    {"replication.records_from_disk", &replica_counters::records_from_disk, "Records sent to learners from the disk"},
    {"replication.malformed", &replica_counters::malformed, "Frames that were invalid or out of order"},
    {"replication.checksum_mismatches", &replica_counters::checksum_mismatches, "Values that were damaged in transit"},
    {"replication.store_failures", &replica_counters::store_failures, "Exceptions that the store threw"},
    {"replication.forwarded_writes", &replica_counters::forwarded_writes,
     "Writes of clients that this replica passed on towards the head"},
    {"replication.queries", &replica_counters::queries, "Reads of several keys and pages of scans answered"},
    {"replication.changes_sent", &replica_counters::changes_sent, "Changes sent to watches"},
    {"replication.watches_compacted", &replica_counters::watches_compacted,
     "Watches that needed changes that were no longer kept"},
    {"replication.expired_objects", &replica_counters::expired_objects,
     "Keys that this replica deleted as head, since their TTL or session had ended"},
    {"replication.refused_requests", &replica_counters::refused_requests,
     "Transactions and commands that ended with an error at this head"},
})};

constexpr std::array client_rows{std::to_array<detail::metric_row<client_counters>>({
    {"replication.client.reads", &client_counters::reads, "Reads that were answered"},
    {"replication.client.writes", &client_counters::writes, "Writes that were answered"},
    {"replication.client.local_reads", &client_counters::local_reads,
     "Reads that a replica answered without a message to another replica"},
    {"replication.client.retries", &client_counters::retries, "Attempts after the first one"},
    {"replication.client.refused_busy", &client_counters::refused_busy,
     "Attempts refused because the replica was busy"},
    {"replication.client.outcomes_unknown", &client_counters::outcomes_unknown,
     "Writes that ended with outcome_unknown"},
    {"replication.client.timed_out", &client_counters::timed_out, "Operations that timed out"},
    {"replication.client.sessions", &client_counters::sessions, "Sessions opened"},
    {"replication.client.views", &client_counters::views, "Views received"},
    {"replication.client.links_opened", &client_counters::links_opened, "Connections to replicas opened"},
    {"replication.client.links_lost", &client_counters::links_lost, "Connections to replicas lost"},
    {"replication.client.malformed", &client_counters::malformed, "Frames that were invalid"},
    {"replication.client.checksum_mismatches", &client_counters::checksum_mismatches,
     "Values that were damaged in transit"},
})};

}  // namespace

void visit_counters(const replica_counters& counters, const metric_sink& visit) {
  detail::visit_rows(replica_rows, counters, visit);
}

void visit_counters(const client_counters& counters, const metric_sink& visit) {
  detail::visit_rows(client_rows, counters, visit);
}

void visit_state(const replica_status& now, std::size_t objects, const metric_sink& visit) {
  using detail::gauge;
  visit(gauge("replication.objects", objects, "Keys in the store"));
  visit(gauge("replication.memory_bytes", now.memory_bytes, "Bytes of keys and values in the memory store"));
  visit(gauge("replication.disk_bytes", now.disk.log_bytes, "Bytes of the log on disk"));
  visit(gauge("replication.sync_micros", static_cast<std::uint64_t>(now.disk.sync_time / std::chrono::microseconds{1}),
              "Microseconds that a sync of the disk takes"));
  visit(gauge("replication.disk_slow", now.disk.is_slow ? 1 : 0, "1 if the disk is slow, else 0"));
  visit(gauge("replication.epoch", now.epoch, "Epoch of the view that this replica is in; 0 if it is in none"));
  visit(gauge("replication.last", now.last, "Newest record of the log"));
  visit(gauge("replication.commit", now.commit, "Newest committed record that this replica knows"));
  visit(gauge("replication.dirty_objects", now.dirty_objects, "Keys with a write that is not committed yet"));
  visit(gauge("replication.window_bytes", now.window_bytes, "Bytes of writes that are not committed yet"));
  visit(gauge("replication.sessions", now.sessions, "Open sessions of clients"));
  visit(gauge("replication.watches", now.watches, "Watches that wait here for a change"));
  visit(gauge("replication.history_bytes", now.history_bytes, "Bytes of the changes that are kept for watches"));
  visit(gauge("replication.expiring_objects", now.expiring_objects,
              "Keys that expire, end with a session, or have a large value"));
  visit(gauge("replication.client_sessions", now.client_sessions,
              "Sessions with which keys can end, uploads and large values"));
  visit(gauge("replication.stopped", now.stopped ? 1 : 0, "1 if the chain cannot commit writes at present, else 0"));
  visit(gauge("replication.alarms", now.alarms.size(), "Alarms about committed data that the chain does not have"));
}

}  // namespace artillery::replication
