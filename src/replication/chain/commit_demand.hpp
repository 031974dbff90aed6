#pragma once

#include <cstdint>
#include <utility>

#include "replication/chain/ack_pacing.hpp"
#include "replication/replica_step.hpp"

namespace artillery::replication {

/// Tracks which replicas need which commits without delay. The flags of each append pass that down to the tail. This
/// only chooses between two correct moments for a message, so it has no hash.
/// A *waiter* is a watch, a backup, a waiting read, or a caller of the replicated log.
class commit_demand {
public:
  /// The records up to `last` are from earlier epochs. Their commits are never delayed.
  void begin_epoch(std::uint64_t last) noexcept {
    awaited_ = last;
    ack_awaited_ = last;
    delayable_ = 0;
  }

  /// The records up to `last` have arrived from the predecessor, in a frame with these flags.
  void note_records(std::uint64_t last, std::uint8_t flags) noexcept {
    if ((flags & flag_ack_may_wait) != 0) return;
    awaited_ = last;
    if ((flags & flag_notice_suffices) == 0) ack_awaited_ = last;
  }
  /// A caller at this replica waits for commits, and will probably do so again. Returns whether the tail may be
  /// delaying one above `commit`.
  [[nodiscard]] bool note_waiter(std::uint64_t commit, const replica_step& step) noexcept {
    has_waiter_until_ = step.now + ack_pacing::prompt_delays * step.config.ack_delay_max;
    return std::exchange(delayable_, 0) > commit;
  }

  /// Returns the flags for the records after `sent`, up to `last`. `lacks_room`: they may hold back further records.
  [[nodiscard]] std::uint8_t mark(std::uint64_t sent, std::uint64_t last, bool lacks_room,
                                  const replica_step& step) noexcept {
    if (is_ack_awaited_after(sent) || step.config.ack_delay_max == duration{0}) return 0;
    // With disks, the head gathers writes by the number of those that wait.
    const bool gathers = step.place.is_head() && step.place.waits_for_disks();
    if (gathers || lacks_room || step.now < has_waiter_until_)
      return step.place.is_head() ? flag_notice_suffices : std::uint8_t{0};
    delayable_ = last;
    return is_awaited_after(sent) ? flag_notice_suffices : std::uint8_t{flag_notice_suffices | flag_ack_may_wait};
  }

  /// Whether a replica above waits for the commit of a record after `seq`.
  [[nodiscard]] bool is_awaited_after(std::uint64_t seq) const noexcept { return seq < awaited_; }
  /// Likewise for a replica that learns of commits only from its successor.
  [[nodiscard]] bool is_ack_awaited_after(std::uint64_t seq) const noexcept { return seq < ack_awaited_; }

private:
  std::uint64_t awaited_ = 0;
  std::uint64_t ack_awaited_ = 0;
  std::uint64_t delayable_ = 0;  // newest record whose commit may reach this replica late
  time_point has_waiter_until_ = time_point::min();
};

}  // namespace artillery::replication
