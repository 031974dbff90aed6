#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "base/deadline.hpp"
#include "base/state_hash.hpp"
#include "replication/chain/placement.hpp"
#include "replication/reads/backup_stream.hpp"
#include "replication/reads/epoch_checks.hpp"
#include "replication/reads/held_back_reads.hpp"
#include "replication/reads/read_step.hpp"
#include "replication/reads/tokens.hpp"
#include "replication/reads/watermark_queries.hpp"
#include "replication/replica_step.hpp"
#include "replication/views/authority_client.hpp"

namespace artillery::replication {

/// Apportioned queries (section 2.3 of the CRAQ paper, R7). A clean object is read from memory. For a dirty one, the
/// tail is asked for its watermark, and the version as of that watermark is the answer.
///
/// A read may wait three times: for what its session token has seen, for the tail, and, without leases, for the
/// authority to confirm the epoch (R12). A tail whose lease has lapsed has no other replica to ask, so it waits for the
/// next renewal.
class read_path {
public:
  explicit read_path(std::size_t waiting_max) : queries_{waiting_max} {}

  /// R3: returns whether a client's request is of this replica's epoch. Otherwise it is refused.
  [[nodiscard]] static bool admit(const asker& who, std::uint64_t epoch, const read_step& step);
  /// Answers a read or a query, refuses it, or lets it wait.
  void serve(waiting_read&& read, const consistency& level, const session_token& after, const read_step& step);
  /// Serves held-back reads again if this replica has advanced since the last time.
  void serve_held_back(const read_step& step);
  [[nodiscard]] bool has_held_back() const noexcept { return !held_back_.empty(); }
  /// Serves the reads and watermark queries that have waited for a lease, from their start.
  void end_lease_wait(const read_step& step);

  // --- the tail's watermark ---

  /// Sends one query for all dirty reads that have gathered.
  void query_tail(const outgoing_link& to_tail, const replica_step& step) {
    if (!queries_.due() || !to_tail.can_send()) return;
    ++step.counters.watermark_queries;
    step.send(to_tail.number(), watermark_query{queries_.ask()});
  }
  /// Sends a query without reads, unless one is due or in flight. Any query makes the tail acknowledge at once.
  void hurry_tail(const outgoing_link& to_tail, const replica_step& step) {
    if (queries_.size() == 0 && to_tail.can_send()) step.send(to_tail.number(), watermark_query{queries_.ask()});
  }
  /// At the tail: answers such a query.
  void send_watermark(std::uint64_t stream, const watermark_query& asked, const read_step& step);
  void on_watermark(const watermark_reply& reply, const read_step& step);
  void tail_link_lost() { queries_.lost(); }

  // --- R12: the authority's confirmation, for which a backup waits like a read ---

  [[nodiscard]] const epoch_checks& unconfirmed() const noexcept { return epoch_checks_; }
  void confirm_backup() { epoch_checks_.join({.who = backup_asker, .found = {}, .counted = {}}); }
  void cancel_backup() { epoch_checks_.cancel({{&backup_asker.request, 1}}); }
  void confirm_epoch(authority_client& authority, const replica_step& step) {
    if (epoch_checks_.due()) epoch_checks_.asked(authority.confirm_epoch(step), step.now);
  }
  void on_epoch_confirmed(const authority_renewed& answer, backup_stream& backup, const read_step& step);
  /// Asks again if the authority has not answered in time. If that lasts, another replica may reach it.
  void expire_epoch_check(backup_stream& backup, const read_step& step);

  // --- reads that wait ---

  [[nodiscard]] std::size_t waiting() const noexcept { return queries_.size() + held_back_.size() + unleased_.size(); }
  /// This node has become a replica, with the records up to `last`.
  void joined(std::uint64_t last) noexcept { joined_at_ = last; }
  /// Serves all reads again in a new view.
  void begin_epoch(backup_stream& backup, const read_step& step);
  /// Refuses the waiting reads of a replica that is cut off: another replica can answer them.
  void refuse_waiting(const read_step& step);
  void cancel(own_requests which);
  void forget(std::uint64_t stream);
  void expire(const replica_step& step);
  [[nodiscard]] std::optional<time_point> next_deadline(const placement& place, const replica_config& config) const {
    const auto next =
        detail::earlier_of(queries_.next_deadline(), held_back_.next_deadline(), unleased_.next_deadline());
    const auto asked = epoch_checks_.asked_at();
    return asked && place.is_managed() ? detail::earlier_of(next, *asked + config.authority_timeout) : next;
  }
  void hash(detail::state_hash& into, time_point now, hash_scope scope) const;

private:
  [[nodiscard]] bool is_covered(const waiting_read& read, const consistency& level, const session_token& after,
                                const read_step& step);
  void ask_tail(waiting_read read, const consistency& level, const read_step& step);
  void serve_dirty_at_tail(const waiting_read& read, const consistency& level, const session_token& after,
                           const read_step& step);
  void wait_for_lease(const waiting_read& read, const consistency& level, const session_token& after,
                      const read_step& step);
  void hold_unleased(const waiting_read& read, const consistency& level, const session_token& after,
                     const read_step& step);
  [[nodiscard]] bool has_room_for(const waiting_read& read, const replica_config& config) const noexcept;
  void settle_read(const asker& who, const stored& found, const version& counted, bool local, const read_step& step);
  void serve_query(waiting_read read, const consistency& level, const session_token& after, const read_step& step);
  void serve_query_at(const waiting_read& read, std::uint64_t watermark, const read_step& step);
  void settle_query(const asker& who, query_result result, const read_step& step);
  void refuse_unconfirmed(backup_stream& backup, const read_step& step);

  watermark_queries queries_;
  held_back_reads held_back_;
  std::uint64_t looked_at_commit_ = 0;  // when `held_back_` was last checked
  std::uint64_t looked_at_last_ = 0;
  held_back_reads unleased_;                                   // at the tail: reads that wait for a lease
  std::map<std::uint64_t, watermark_query> unleased_queries_;  // likewise: the newest query of each stream
  epoch_checks epoch_checks_;
  std::uint64_t joined_at_ = 0;  // newest record held when this node became a replica
};

}  // namespace artillery::replication
