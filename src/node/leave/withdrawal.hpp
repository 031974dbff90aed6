#pragma once

#include <chrono>
#include <optional>

#include "node/leave/leave_messages.hpp"
#include "node/node_step.hpp"

namespace artillery::detail {

/// The steps of a leave that can still be undone: the node gives up its lead of the log, and its place in the chain.
class withdrawal {
public:
  /// How long a node waits to be dropped. That does not happen if the others run an older release, or voters are away.
  static constexpr duration removal_wait_max = std::chrono::seconds{1};

  /// Returns whether the entries that this node has accepted as the leader have finished. Needs `node_facts::log`.
  [[nodiscard]] bool resign(node_step& step);
  /// Returns whether the others have had their time to drop this replica. The voters decide that, so two replicas that
  /// leave at the same time cannot both rely on the other. A retired replica drops no other one.
  [[nodiscard]] bool retire(node_step& step);
  /// Serves on, and asks the head to move this node's vote.
  void keep_waiting(node_step& step);
  /// Undoes all of this.
  void undo(node_step& step);

  [[nodiscard]] bool has_retired() const noexcept { return retired_at_.has_value(); }

private:
  leave_messages messages_;
  std::optional<time_point> resigned_at_;
  std::optional<time_point> retired_at_;
};

}  // namespace artillery::detail
