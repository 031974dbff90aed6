#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "chains/step.hpp"
#include "chains/table/table_copy.hpp"

namespace artillery::chains {

/// Keeps this node's row of the table current: its free space, the sizes of its replicas, and its stalled moves.
/// Each write makes all nodes read the table, so small changes are not written.
class own_row {
public:
  /// Longest time for which the planner avoids this node after an abandoned move: see `knobs::rest_min`.
  static constexpr duration rest_max = std::chrono::hours{1};

  void update(const table_rows& table, const std::string& zone, step& at);

private:
  void drop_stalls(const table_rows& table, node_row& row, const step& at);

  time_point looks_at_ = time_point::min();
  time_point reports_at_ = time_point::min();
  std::optional<time_point> rests_until_ = time_point::min();  // a restart ends the rest
  duration rest_{};
  bool had_row_ = false;
};

}  // namespace artillery::chains
