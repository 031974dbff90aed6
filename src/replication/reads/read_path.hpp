#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/state_hash.hpp"
#include "replication/chain/placement.hpp"
#include "replication/deadline.hpp"
#include "replication/reads/backup_stream.hpp"
#include "replication/reads/held_back_reads.hpp"
#include "replication/reads/read_step.hpp"
#include "replication/reads/still_questions.hpp"
#include "replication/reads/tokens.hpp"
#include "replication/reads/watermark_queries.hpp"
#include "replication/replica_step.hpp"
#include "replication/views/authority_client.hpp"

namespace artillery::replication {

/// Apportioned queries (section 2.3 of the CRAQ paper, R7). A clean object is read from memory. For a dirty one, the
/// tail is asked for its watermark, and the version as of that watermark is the answer.
///
/// A read may wait three times: for what its session token has seen, for the tail, and, without leases, for the
/// authority to confirm the epoch (R12).
class read_path {
public:
  explicit read_path(std::size_t waiting_max) : queries_{waiting_max} {}

  /// R3: returns whether a client's request is of this replica's epoch. Otherwise it is refused.
  [[nodiscard]] static bool admit(const asker& who, std::uint64_t epoch, const read_step& at);
  /// Answers a read or a query, refuses it, or lets it wait.
  void serve(waiting_read&& read, const consistency& level, const session_token& after, const read_step& at);
  /// Serves held-back reads again if this replica has advanced since the last time.
  void serve_held_back(const read_step& at);
  [[nodiscard]] bool has_held_back() const noexcept { return !held_back_.empty(); }

  // --- the tail's watermark ---

  /// Sends one query for all dirty reads that have gathered.
  void query_tail(const outgoing_link& to_tail, const replica_step& at) {
    if (!queries_.due() || !to_tail.can_send()) return;
    ++at.counters.watermark_queries;
    at.send(to_tail.number(), watermark_query{queries_.ask()});
  }
  /// At the tail: answers such a query.
  static void tell_watermark(std::uint64_t stream, const watermark_query& asked, const read_step& at);
  void on_watermark(const watermark_reply& reply, const read_step& at);
  void tail_link_lost() { queries_.lost(); }

  // --- R12: the authority's confirmation, for which a backup waits like a read ---

  [[nodiscard]] const still_questions& unconfirmed() const noexcept { return stills_; }
  void confirm_backup() { stills_.join({.who = backup_asker, .found = {}, .counted = {}}); }
  void cancel_backup() { stills_.cancel(backup_asker); }
  void ask_still(authority_client& authority, const replica_step& at) {
    if (stills_.due()) stills_.asked(authority.ask_still(at), at.now);
  }
  void still_told(const authority_renewed& told, backup_stream& backup, const read_step& at);
  /// Asks again if the authority has not answered in time. If that lasts, another replica may reach it.
  void expire_still(backup_stream& backup, const read_step& at);

  // --- reads that wait ---

  [[nodiscard]] std::size_t waiting() const noexcept { return queries_.size() + held_back_.size(); }
  /// This node has become a replica, with the records up to `last`.
  void joined(std::uint64_t last) noexcept { joined_at_ = last; }
  /// Serves all reads again in a new view.
  void begin_epoch(backup_stream& backup, const read_step& at);
  /// Refuses the waiting reads of a replica that is cut off: another replica can answer them.
  void refuse_waiting(const read_step& at);
  void cancel(const asker& who);
  void forget(std::uint64_t stream);
  void expire(const replica_step& at);
  [[nodiscard]] std::optional<time_point> next_deadline(const placement& place, const replica_config& config) const {
    const auto next = earlier_of(queries_.next_deadline(), held_back_.next_deadline());
    const auto asked = stills_.asked_at();
    return asked && place.is_managed() ? earlier_of(next, *asked + config.authority_timeout) : next;
  }
  void hash(detail::state_hash& into, time_point now, hash_scope scope) const;

private:
  [[nodiscard]] bool is_covered(const waiting_read& read, const consistency& level, const session_token& after,
                                const read_step& at);
  void ask_tail(waiting_read read, const consistency& level, const read_step& at);
  void serve_dirty_at_tail(const waiting_read& read, const read_step& at);
  void settle_read(const asker& who, const stored& found, const version& counted, bool local, const read_step& at);
  void serve_query(waiting_read read, const consistency& level, const session_token& after, const read_step& at);
  void serve_query_at(const waiting_read& read, std::uint64_t watermark, const read_step& at);
  void settle_query(const asker& who, query_result result, const read_step& at);
  void refuse_unconfirmed(backup_stream& backup, const read_step& at);

  watermark_queries queries_;
  held_back_reads held_back_;
  std::uint64_t looked_at_commit_ = 0;  // when `held_back_` was last checked
  std::uint64_t looked_at_last_ = 0;
  still_questions stills_;
  std::uint64_t joined_at_ = 0;  // newest record held when this node became a replica
};

}  // namespace artillery::replication
