#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>

#include "log/log_effects.hpp"
#include "log/mutant.hpp"

namespace artillery::replication::machines {

/// L10: schedules the attempts to continue a failed machine from this node's own files.
class machine_retry {
public:
  /// Ends the attempt, if there is one. `entry`: the last one that the failed call was for, or 0.
  void note_failure(std::uint64_t entry, time_point now) noexcept {
    const bool repeats = began_at_ || now < failed_at_ + long_time;
    pause_ = std::clamp(repeats ? 2 * pause_ : pause_min, pause_min, pause_max);
    // An attempt may replay many entries. It should not keep the node busy all the time.
    due_at_ = now + std::clamp(now - began_at_.value_or(now), pause_, long_time);
    failed_at_ = now;
    goal_ = std::max(goal_, entry);
    is_refused_ = false;
    end();
  }
  /// Several entries have failed in one call. They may be valid one by one, and only such calls show which one is at
  /// fault. That attempt needs no pause: it ends with progress, or with the failure of a single entry.
  void note_failed_group(const entry_range& group, time_point now) noexcept {
    if (mutant(log_mutation::retries_same_group)) return note_failure(group.last, now);
    // A machine that goes back to its last sync may fail at an earlier group.
    singles_ =
        singles_ ? entry_range{std::min(singles_->first, group.first), std::max(singles_->last, group.last)} : group;
    due_at_ = now;
    goal_ = std::max(goal_, group.last);
    is_refused_ = false;
    end();
  }
  /// The machine is sound, but must not get this entry yet. That is an attempt which waits before its goal.
  void pause_before(std::uint64_t entry, time_point now) noexcept {
    goal_ = std::max(goal_, entry);
    begin(now);
  }
  /// Makes the next attempt due.
  void hurry() noexcept { due_at_ = time_point::min(); }
  /// The machine has passed all entries that have failed.
  void succeed() noexcept {
    singles_.reset();
    end();
  }
  void begin(time_point now) noexcept { began_at_ = now; }
  void end() noexcept { began_at_.reset(); }
  /// The machine cannot recover from this failure.
  void refuse() noexcept {
    is_refused_ = true;
    end();
  }

  [[nodiscard]] bool is_due(const log_step& step) const noexcept { return !is_refused_ && step.is_due(due_at_); }
  [[nodiscard]] bool is_active() const noexcept { return began_at_.has_value(); }
  [[nodiscard]] bool is_refused() const noexcept { return is_refused_; }
  /// Returns the entry that an attempt must reach. The machine counts as failed until then.
  [[nodiscard]] std::uint64_t goal() const noexcept { return goal_; }
  /// Returns how many entries from this one on may share a call.
  [[nodiscard]] std::uint64_t group_max(std::uint64_t next) const noexcept {
    if (!singles_ || next > singles_->last) return UINT64_MAX;
    return next < singles_->first ? singles_->first - next : 1;
  }

private:
  static constexpr duration pause_min = std::chrono::seconds{1};
  static constexpr duration pause_max = std::chrono::seconds{8};
  static constexpr duration long_time = std::chrono::minutes{1};

  std::optional<time_point> began_at_;
  time_point failed_at_ = time_point::min();
  time_point due_at_{};
  duration pause_{};
  std::uint64_t goal_ = 0;
  std::optional<entry_range> singles_;  // the entries that are applied one by one
  bool is_refused_ = false;
};

}  // namespace artillery::replication::machines
