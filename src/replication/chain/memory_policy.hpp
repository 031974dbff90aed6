#pragma once

#include <optional>

#include "replication/replica_step.hpp"

namespace artillery::replication {

/// What the chain does about a full `memory_budget`. Each replica reports its own in the `space_report`, and the head
/// refuses growth while any is full. A learner abandons a copy that does not fit, so that its node survives.
class memory_policy {
public:
  /// Returns the report with the state of this replica's budget.
  [[nodiscard]] space_report poll(space_report of_disk, const replica_step& step) noexcept;
  /// Whether the budget has become full, or has room again, since the last `poll`.
  [[nodiscard]] bool has_changed(const replica_config& config) const noexcept {
    return config.memory != nullptr && config.memory->is_full() != polls_at_.has_value();
  }
  /// Whether the record adds more bytes to the store than it frees. Throws `store_failure`.
  [[nodiscard]] static bool grows(const record& next, const store& objects);

  /// Whether a learner must discard its incomplete copy.
  [[nodiscard]] static bool abandons_copy(const replica_step& step) noexcept;

  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept { return polls_at_; }

private:
  std::optional<time_point> polls_at_;  // another chain may free memory while this one is idle
};

}  // namespace artillery::replication
