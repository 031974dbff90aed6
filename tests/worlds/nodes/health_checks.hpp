#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <system_error>
#include <utility>

#include "worlds/nodes/node_checks.hpp"

namespace artillery::sim {

class node_cluster;

/// H1: if writes, reads, entries or barriers keep failing at a node for 15 s, a finding there reports an outage of that
/// chain. For refused writes, the finding may be at the node with the cause. The check only reads the state of the
/// nodes, so it does not change the faults of a seed.
class outage_checks {
public:
  enum class call : std::uint8_t { write, read, entry, barrier };

  static constexpr duration reported_within = std::chrono::seconds{15};
  /// Fewer failures in that time may belong to separate short outages.
  static constexpr std::size_t failures_min = 5;

  explicit outage_checks(node_checks& checks) noexcept : checks_{checks} {}

  void on_result(const machine& at, call kind, std::error_code error);

private:
  /// Failures since the last success or finding.
  struct streak {
    time_point since;
    std::size_t failures = 0;
  };

  [[nodiscard]] bool is_reported(const machine& at, call kind) const;

  node_checks& checks_;
  std::map<std::pair<std::size_t, call>, streak> streaks_;  // by machine
};

/// H2: after the faults, the operator repairs what the findings name, and then only notices remain. It runs the world
/// and sends surveys, so call it last. `is_true` accepts a finding about a state that the run leaves as it is.
///
/// All nodes must be ready within 180 s. Runs that end with a lost table or log leave this check out.
void check_findings_end(world& where, node_cluster& cluster, const std::function<bool(const finding&)>& is_true = {});

}  // namespace artillery::sim
