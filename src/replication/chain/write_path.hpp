#pragma once

#include <cstdint>
#include <optional>

#include "base/state_hash.hpp"
#include "replication/chain/forwarded_writes.hpp"
#include "replication/chain/ledger.hpp"
#include "replication/chain/link_table.hpp"
#include "replication/chain/persistence.hpp"
#include "replication/chain/placement.hpp"
#include "replication/replica_step.hpp"
#include "replication/store/store_failure.hpp"
#include "replication/wire/peer_settings.hpp"

namespace artillery::replication {

/// What a write is judged by.
struct write_step : replica_step {
  ledger& data;
  const link_table& links;
  const persistence& durable;
  rear_report limits;  ///< of this replica and all behind it
};

/// What becomes of a request to write.
enum class write_verdict : std::uint8_t {
  handled,  ///< it was answered or forwarded, or waits for an earlier attempt
  damaged,  ///< its checksum is wrong, so its stream must end
  session,  ///< it opens or closes a session: see `evaluate_session`
  series,   ///< it has several puts: see `series_write`
  fresh     ///< it needs a record: see `evaluate`
};

/// Turns writes into records, and answers them. The head evaluates each write against its newest state, exactly once
/// (R10). It also makes the records that erase what has expired. The core appends the records.
///
/// Other replicas get the writes of clients that cannot reach the head. Each passes them to its predecessor, and the
/// replies come back on the same links. Such a link exists only while both replicas are in the same epoch, so a write
/// never goes in a circle.
class write_path {
public:
  /// `epoch`: of the request's frame.
  [[nodiscard]] write_verdict receive(const asker& who, std::uint64_t epoch, write_request& request,
                                      const write_step& step);

  // --- records ---

  /// Fills the empty record `next`, and may move key and value into it. Returns `ok`, or why the write must be refused.
  /// Throws `store_failure`.
  [[nodiscard]] static reply_status evaluate(write_request& request, record& next, const write_step& step);
  /// Returns the record that opens or closes a session, unless the request was refused.
  [[nodiscard]] static std::optional<record> evaluate_session(const asker& who, const write_request& request,
                                                              const write_step& step);
  [[nodiscard]] std::optional<time_point> expiry_due_at(const ledger& data, const placement& place) const noexcept;
  /// Returns a record that erases what has expired, if the chain takes one. Throws `store_failure`.
  [[nodiscard]] std::optional<record> next_expiry(const write_step& step);
  /// That record was appended, so the next one may follow soon.
  void expiry_appended(time_point now) noexcept;

  // --- answers ---

  static void answer(const asker& who, const record& done, const replica_step& step);
  static void refuse(const asker& who, reply_status status, const write_step& step);
  /// `invalid` gets the count 0. That tells it apart from the answer of a release that cannot decode a series.
  static void refuse_series(const asker& who, reply_status status, const write_step& step);
  /// R10: answers a request that is not fresh, now or at the commit of its record.
  static void answer_from_session(const asker& who, const sessions::lookup& earlier, bool is_acked_by_head,
                                  const write_step& step);
  /// Whether the client has shown that it no longer waits for this record, since the tail has answered it.
  [[nodiscard]] static bool is_settled(const asker& who, const record& done, const ledger& data,
                                       const link_table& links) noexcept;
  /// Returns the answer to a write that the store has not taken. `busy` does not end the write, since an earlier
  /// attempt may still be in flight and may succeed.
  [[nodiscard]] static reply_status store_failed(const bytes& key, const store_failure& why, const write_step& step);
  /// This node is no replica any more. Clients that wait for a record here ask elsewhere. It may still be committed.
  static void give_up_waiting(const write_step& step);
  /// Whether the view has fewer than `replicas_min` replicas. It commits the records in flight, so that reads continue
  /// (R8), but acknowledges none.
  [[nodiscard]] static bool lacks_copies(const replica_step& step) noexcept;
  /// Lets the clients that wait for a record retry, if the new view lacks copies. Call it before the tail opens.
  static void begin_epoch(const write_step& step);
  /// Passes the predecessor's reply to a forwarded write on.
  void pass_back(write_reply& reply, const write_step& step);
  /// Answers all forwarded writes after the link to the predecessor has ended. The head may have accepted them, but its
  /// replies can no longer arrive.
  void give_up_forwarded(const write_step& step);
  /// Forgets who sent the writes of a stream that has ended, since replies can no longer be passed back.
  void forget(std::uint64_t stream, ledger& data, const placement& place);

  void hash(detail::state_hash& into) const { forwarded_.hash(into); }

private:
  [[nodiscard]] write_verdict forward(const asker& who, write_request& request, const write_step& step);

  forwarded_writes forwarded_;
  time_point expiry_pause_until_{};
};

}  // namespace artillery::replication
