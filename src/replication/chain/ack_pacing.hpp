#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "artillery/clock.hpp"
#include "base/state_hash.hpp"
#include "replication/mutant.hpp"

namespace artillery::replication {

/// Decides when a replica acknowledges. The writers have their answers by then, and an acknowledgement costs a message
/// at each replica. So while commits follow each other closely and nobody waits for one, several share an
/// acknowledgement. That is safe: the other replicas only keep their objects dirty for longer.
///
/// The tail delays nothing while a middle replica has a waiter or little room (`commit_demand`), or just after a query
/// for the watermark. Nor does it delay what a writer needs for its answer, records of an earlier epoch, or records
/// that have passed a replica of release 0.3.
class ack_pacing {
public:
  /// After somebody has waited for a commit, nothing is delayed for this many times `delay_max`.
  static constexpr int prompt_delays = 100;

  /// `delay_max`: see `replica_config::ack_delay_max`.
  explicit ack_pacing(duration delay_max) noexcept : delay_max_{delay_max} {}

  /// A replica has read a dirty object, and will probably do so again.
  void note_query(time_point now) noexcept { queried_at_ = now; }
  void note_commits(time_point now) noexcept {
    const time_point before = std::exchange(committed_at_, now);
    if (before > now - delay_max_ / 2) {
      close_commits_ = std::min(close_commits_ + 1, 2 * close_commits_min);
    } else {
      close_commits_ = before > now - pause_delays * delay_max_ ? close_commits_ / 2 : 0;
    }
  }

  /// Call this while an acknowledgement is owed. Returns whether it waits. If not, it must be sent now.
  [[nodiscard]] bool waits(bool is_awaited, time_point now) noexcept {
    // After half of the time it goes with the next commit, which is cheaper than a timer.
    if (!is_awaited && close_commits_ >= close_commits_min && queried_at_ < now - prompt_delays * delay_max_ &&
        acked_at_ > now - delay_max_ / 2) {
      due_at_ = acked_at_ + delay_max_;
      return true;
    }
    acked_at_ = now;
    due_at_.reset();
    return false;
  }

  [[nodiscard]] bool is_waiting() const noexcept { return due_at_.has_value(); }
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept {
    return mutant(mutation::delayed_ack_without_timer) ? std::nullopt : due_at_;
  }
  /// A flush must follow.
  void expire(time_point now) noexcept {
    if (due_at_ && *due_at_ <= now) due_at_.reset();
  }
  /// Leaves out what only chooses between two correct moments.
  void hash(detail::state_hash& into, time_point now) const {
    if (due_at_) into.add(*due_at_, now);
  }

private:
  /// A few writes in a row are still acknowledged at once.
  static constexpr std::size_t close_commits_min = 8;
  /// A longer pause between commits, in units of `delay_max`, ends the row. A shorter one may be a slow sync.
  static constexpr int pause_delays = 2;

  duration delay_max_;
  std::size_t close_commits_ = 0;
  time_point committed_at_ = time_point::min();
  time_point acked_at_ = time_point::min();
  time_point queried_at_ = time_point::min();
  std::optional<time_point> due_at_;
};

}  // namespace artillery::replication
