#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

#include "artillery/error.hpp"
#include "log/log_effects.hpp"

namespace artillery::replication::machines {

/// Shrinks the window when disks or memory are full. A full chain refuses an append together with its erasures, but it
/// accepts one without entries.
class window_relief {
public:
  /// Returns whether this was its own append.
  [[nodiscard]] bool finished(ticket which) noexcept {
    if (which != running_) return false;
    running_ = 0;
    return true;
  }

  /// Takes the outcome of any other append. Returns `errc::busy` in its place while a smaller window may make room.
  [[nodiscard]] append_outcome judge(const append_outcome& outcome, const window_bounds& window, const log_step& step) {
    constexpr duration report_delay_max = std::chrono::seconds{1};  // until the head learns of the free memory
    if (outcome.error == errc::disk_full) goal_ = step.setup.config.memory_bytes;
    if (outcome.error != errc::store_full) return outcome;
    goal_ = 0;
    if (window.weight != 0) retries_until_ = step.now + report_delay_max;
    if (step.now >= retries_until_) return outcome;
    return {errc::busy, "the store or the memory budget of a replica is full. Delete keys, or raise that limit"};
  }

  /// Returns the weight to which the window should shrink now. Large entries, other writers or a restart can leave a
  /// window that takes the memory for this node's objects, so that needs no refusal.
  [[nodiscard]] std::optional<std::uint64_t> take_goal(const window_bounds& window, const log_step& step) noexcept {
    if (goal_) return std::exchange(goal_, std::nullopt);
    const std::uint64_t budget = step.setup.budget_bytes;
    if (budget == 0 || window.weight <= budget / 2 || !step.is_due(repeats_at_)) return std::nullopt;
    return step.setup.config.memory_bytes;
  }

  /// Sends `what`, which has no entries, if that can erase a batch.
  void shrink(log_append what, std::uint64_t goal, const window_bounds& window, const log_step& step) {
    if (running_ != 0 || what.stored < window.first || window.weight <= goal) return;
    what.kept_weight = goal;
    running_ = step.next_ticket();
    repeats_at_ = step.now + std::chrono::milliseconds{100};
    step.out.append(running_, std::move(what), step.now + std::chrono::seconds{5});
  }

private:
  std::optional<std::uint64_t> goal_;  // after a refusal
  ticket running_ = 0;
  time_point repeats_at_ = time_point::min();
  time_point retries_until_ = time_point::min();
};

}  // namespace artillery::replication::machines
