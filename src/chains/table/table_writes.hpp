#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>

#include "chains/step.hpp"

namespace artillery::chains {

/// Detects a table that answers reads and refuses writes, as etcd does at its quota. Nodes write only when a chain
/// changes, and then it is too late. So with `settings::probes_table`, they also send writes that change nothing.
class table_writes {
public:
  /// Grows with the number of nodes above 100.
  static constexpr duration probe_interval = std::chrono::seconds{10};
  static constexpr duration probe_timeout = std::chrono::seconds{2};
  /// A single write may fail in any failover.
  static constexpr duration refusal_after = std::chrono::seconds{3};
  static constexpr duration failure_kept_for = std::chrono::seconds{10};

  /// Returns a write whose conditions contradict each other.
  [[nodiscard]] static table_write probe();

  /// Takes the result of any write.
  void on_written(const table_reply& reply, time_point now);
  /// Returns true if a probe should be sent now.
  [[nodiscard]] bool take_due_probe(std::size_t nodes, step& at);
  /// Returns the table's error if writes keep failing, or an empty text.
  [[nodiscard]] std::string refusal(time_point now) const;

private:
  std::string failure_;  // empty after a write that was answered
  time_point first_failed_at_{};
  time_point last_failed_at_{};
  std::optional<time_point> probed_at_;
};

}  // namespace artillery::chains
