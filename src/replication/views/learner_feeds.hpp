#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/deadline.hpp"
#include "base/state_hash.hpp"
#include "replication/chain/ledger.hpp"
#include "replication/chain/link_table.hpp"
#include "replication/replica_step.hpp"
#include "replication/views/learner_feed.hpp"

namespace artillery::replication {

/// The tail's side of joining: it sends each learner of its view a checkpoint, and the log in order (R4, R9, R11).
/// Empty at other nodes. `catch_up` is the learner's side.
class learner_feeds {
public:
  /// A replica that was the tail before continues from where its learners stand. A feed that still has its stream goes
  /// on with its checkpoint.
  void begin_epoch(const link_table& links, const replica_step& step);

  [[nodiscard]] bool empty() const noexcept { return feeds_.empty(); }
  void clear() noexcept { feeds_.clear(); }
  [[nodiscard]] auto begin() noexcept { return feeds_.begin(); }
  [[nodiscard]] auto end() noexcept { return feeds_.end(); }
  [[nodiscard]] auto begin() const noexcept { return feeds_.begin(); }
  [[nodiscard]] auto end() const noexcept { return feeds_.end(); }
  [[nodiscard]] learner_feed* find(const replica_id& who) noexcept;
  [[nodiscard]] const learner_feed* find(const replica_id& who) const noexcept;

  // --- a learner's stream ---

  /// Returns the feed whose checkpoint is under way on this stream, or null.
  [[nodiscard]] const learner_feed* copying_on(std::uint64_t stream) const noexcept;
  void connected(std::uint64_t stream, const hello& peer, time_point now) noexcept;
  void link_changed(std::uint64_t stream, link_state state) noexcept;
  /// A learner of an older release ends its stream at a value above its own limit. Synchronising it would fail again
  /// and again, so it is expelled and kept out, longer each time.
  void lost(const accepted_link& link, const replica_step& step);
  void send_refusals(const replica_step& step);

  // --- synchronisation ---

  /// Returns false if the report breaks the protocol.
  [[nodiscard]] bool on_position(std::uint64_t stream, const learner_position& position, const ledger& data,
                                 time_point now);
  /// A learner sends these while it receives a long frame.
  void on_pong(std::uint64_t stream, time_point now) noexcept;
  /// Sends what the learner lacks and has room for. Returns false if the store failed, so that it must be expelled.
  [[nodiscard]] static bool synchronise(learner_feed& feed, bool tail_commits, const ledger& data, copy_id& next_copy,
                                        const replica_step& step);
  /// Returns the learner that waits for this copy of objects, if one still does.
  [[nodiscard]] learner_feed* awaiting(copy_id which) noexcept;
  void copied(copy_id which, copied_range result);
  /// R11: drops old records that no learner needs. If the others are still too large, returns the slowest learner,
  /// which must be expelled. So no learner ever misses a record.
  [[nodiscard]] learner_feed* trim_log(ledger& data, const replica_config& config);

  [[nodiscard]] static copy_failure cause_of_lag(const learner_feed& feed, time_point now) noexcept;
  static void report_abandoned(const learner_feed& feed, copy_failure cause, const replica_step& step);

  // --- the speed of learners and writers ---

  /// Call this after `synchronise`, and at the deadline.
  void measure(const ledger& data, const replica_step& step);
  /// Returns the newest record up to `seq` that may be acknowledged: see `write_throttle`.
  [[nodiscard]] std::uint64_t throttled(std::uint64_t seq) const noexcept {
    for (const learner_feed& feed : feeds_) seq = std::min(seq, feed.throttle.limit().value_or(seq));
    return seq;
  }

  // --- the way to a learner ---

  /// Whether a learner that is connected to this tail has not answered at its address for long. The address is probably
  /// wrong or blocked.
  [[nodiscard]] static bool seems_unreachable(const learner_feed& feed, const link_table& links,
                                              const replica_step& step) noexcept;
  /// Delivers an event if so, once for each node.
  void report_if_unreachable(const learner_feed& feed, const link_table& links, const replica_step& step);
  /// A process has answered at a learner's address.
  void note_reached(learner_feed& feed, const replica_id& by, const replica_step& step);

  [[nodiscard]] std::optional<time_point> next_deadline() const {
    std::optional<time_point> next;
    for (const learner_feed& feed : feeds_) {
      if (feed.is_to_be_reached()) next = detail::earlier_of(next, feed.path.next_deadline(true));
      next = detail::earlier_of(next, feed.throttle.next_deadline());
    }
    return next;
  }
  void describe(replica_status& into, const ledger& data) const;
  void hash(detail::state_hash& into, time_point now) const;

private:
  std::vector<learner_feed> feeds_;   // one for each learner of the view
  std::vector<node_id> unreachable_;  // learners that were reported as unreachable
};

}  // namespace artillery::replication
