#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/deadline.hpp"
#include "base/state_hash.hpp"
#include "replication/chain/ack_pacing.hpp"
#include "replication/chain/commit_demand.hpp"
#include "replication/chain/ledger.hpp"
#include "replication/chain/link_table.hpp"
#include "replication/chain/placement.hpp"
#include "replication/replica_step.hpp"
#include "replication/wire/peer_settings.hpp"

namespace artillery::replication {

/// Sends records down the chain and watermarks up (R4, R5), and notices when that flow stops.
/// A replica sends at most `link_bytes_max` and one record without an acknowledgement. That also bounds how much more
/// than the head a middle replica holds.
class pipeline {
public:
  void begin_epoch(const ledger& data, const replica_step& step) noexcept;
  [[nodiscard]] commit_demand& demand() noexcept { return demand_; }

  // --- down the chain ---

  /// Returns whether the log of a successor that has just answered can be continued from this one.
  [[nodiscard]] bool reconcile(const welcome& peer, const ledger& data, const replica_step& step);
  /// Continues after the successor's last record. So what a failed replica or link has lost is sent again.
  void resume(const welcome& peer, const ledger& data, const replica_step& step);
  /// Whether the successor will never take the next record.
  [[nodiscard]] bool is_refused() const noexcept { return refusal_.times >= refusal::times_max; }
  /// The records up to `last` have arrived from the predecessor, in a frame with these flags.
  void note_records(std::uint64_t last, std::uint8_t flags) noexcept {
    demand_.note_records(last, flags);
    notice_suffices_ = (flags & flag_notice_suffices) != 0;
  }
  void send_records(const ledger& data, const link_table& links, const replica_step& step);
  void send_durable(std::uint64_t durable, const link_table& links, const replica_step& step);
  /// Newest record sent to the successor.
  [[nodiscard]] std::uint64_t sent() const noexcept { return sent_; }
  /// The record is committed, so it no longer counts as in flight.
  void release(const record& done) noexcept {
    if (done.seq <= sent_) sent_weight_ -= done.weight();
  }

  // --- up the chain ---

  /// A peer's stream was accepted, with a welcome that tells it `commit`.
  void accepted(std::uint64_t stream, const hello& peer, std::uint64_t commit, const placement& place) noexcept;
  /// `are_answered`: this tail has itself answered the writes of all commits since the last call.
  void acknowledge(std::uint64_t commit, bool are_answered, link_table& links, const replica_step& step);
  /// The successor reports that the tail has sent this watermark directly to the head.
  void note_head_told(std::uint64_t watermark) noexcept { head_told_ = watermark; }
  /// Another replica has asked this tail for its watermark.
  void note_query(time_point now) noexcept { pacing_.note_query(now); }
  [[nodiscard]] bool delays_ack() const noexcept { return pacing_.is_waiting(); }
  void expire(time_point now) noexcept { pacing_.expire(now); }

  // --- progress ---

  void note_progress(time_point now) noexcept { progress_at_ = now; }
  /// Delivers an event if the chain has stopped or resumed.
  void report_progress(const ledger& data, const link_table& links, const replica_step& step);
  [[nodiscard]] bool is_stopped() const noexcept { return stopped_; }
  [[nodiscard]] std::optional<time_point> next_deadline(const ledger& data, const link_table& links,
                                                        const placement& place, const replica_config& config) const {
    return detail::earlier_of(place.is_replica() && !stopped_ ? stops_at(data, links, place, config) : std::nullopt,
                              pacing_.next_deadline());
  }
  void hash(detail::state_hash& into, time_point now, const ledger& data, hash_scope scope) const;

private:
  void note_refusal(const welcome& peer, const ledger& data, const replica_step& step);
  [[nodiscard]] std::size_t records_at_once() const noexcept;
  [[nodiscard]] bool holds_ack_back(std::uint64_t commit, bool has_opened, const replica_step& step) noexcept;
  void tell_writers(std::uint64_t commit, bool are_answered, link_table& links, const replica_step& step);
  [[nodiscard]] bool send_commit_to_head(std::uint64_t commit, link_table& links, const replica_step& step) const;
  [[nodiscard]] std::optional<time_point> stops_at(const ledger& data, const link_table& links, const placement& place,
                                                   const replica_config& config) const;

  std::uint64_t sent_ = 0;
  std::size_t sent_weight_ = 0;     // of the records that are sent and not committed
  std::uint64_t sent_durable_ = 0;  // last value sent to the successor over this stream
  refusal refusal_;
  bool fenced_ = false;
  bool notice_suffices_ = false;  // a head of release 0.3 or earlier commits only at the acknowledgement

  std::uint64_t acked_ = 0;   // watermark last sent to the predecessor
  bool sent_opened_ = false;  // `tail_opened` of the last acknowledgement
  std::uint64_t head_ = 0;    // at the tail: the stream on which the head asks for watermarks

  // These only decide when a replica acknowledges, and whether the tail first sends `committed` to the head.
  commit_demand demand_;
  std::uint64_t head_told_ = 0;    // the watermark of the last `committed`
  std::uint64_t answerable_ = 0;   // at the tail: the writers up to here need no acknowledgement for their answers
  std::uint64_t last_commit_ = 0;  // at the last flush
  ack_pacing pacing_{duration{0}};

  time_point progress_at_{};  // when the watermark last rose
  bool stopped_ = false;
};

}  // namespace artillery::replication
