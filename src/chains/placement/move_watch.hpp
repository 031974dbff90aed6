#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <utility>

#include "chains/placement/host_list.hpp"
#include "chains/step.hpp"
#include "chains/table/table_copy.hpp"

namespace artillery::chains {

/// Distinguishes a node that receives its copy slowly from one that makes no progress.
class copy_progress {
public:
  static constexpr duration excuse_max = std::chrono::hours{1};

  explicit copy_progress(time_point now) noexcept : began_at_{now}, advanced_at_{now}, seen_at_{now} {}

  /// Returns the cause if the copy has stalled. `learner` is null while the view does not list the node.
  /// `is_excused`: the node has to wait for something else.
  [[nodiscard]] std::optional<stall_cause> update(const replication::learner_status* learner, bool is_excused,
                                                  time_point now);

private:
  [[nodiscard]] bool advances(const replication::learner_status& learner);

  static constexpr std::uint64_t no_lag_seen = std::numeric_limits<std::uint64_t>::max();

  time_point began_at_;
  time_point advanced_at_;
  time_point seen_at_;
  std::optional<time_point> unreachable_since_;
  duration extension_{};
  stall_cause phase_ = stall_cause::no_request;
  std::uint64_t most_sent_ = 0;
  std::uint64_t least_lag_ = no_lag_seen;
  std::size_t restarts_ = 0;
};

/// At the tail of each chain, watches the wanted nodes that are no replicas yet. Writes `node_row::stalls`, from which
/// the planner chooses another node.
class move_watch {
public:
  /// Call it only while the table answers, and replace the object after an outage.
  void update(table_copy& copy, const host_list& hosts, step& at);

private:
  std::map<std::pair<std::size_t, node_id>, copy_progress> copies_;
  time_point looks_at_ = time_point::min();
};

}  // namespace artillery::chains
