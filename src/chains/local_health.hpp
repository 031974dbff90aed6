#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "chains/placement/host_list.hpp"
#include "chains/step.hpp"
#include "chains/table/rows.hpp"
#include "node/diagnosis/replica_findings.hpp"

namespace artillery::chains {

/// Examines the replicas and clients of this node, with the same functions as a node with one chain.
class local_health {
public:
  /// An outage is reported when it has lasted this long. Among many chains, one is often in a failover.
  static constexpr duration outage_after = std::chrono::seconds{3};

  void set_clients(client_states clients) { clients_ = std::move(clients); }
  void update(const table_rows& table, const host_list& hosts, const step& at);

  [[nodiscard]] const std::vector<finding>& findings() const noexcept { return findings_; }
  /// Chains whose view lists a former process of this node. Any replica that served would have dropped it.
  [[nodiscard]] const std::set<std::size_t>& dead_chains() const noexcept { return dead_; }

private:
  using onsets = std::map<std::pair<std::size_t, finding_code>, time_point>;

  void examine_writes(std::size_t chain, const table_rows& table, const detail::peer_lookup& peers, const step& at);
  /// Notes that a chain has this problem now, and returns for how long.
  [[nodiscard]] duration age_of(std::size_t chain, finding_code problem, time_point now);

  client_states clients_;
  onsets onsets_;
  onsets former_onsets_;  // of the previous update
  std::vector<finding> findings_;
  std::set<std::size_t> dead_;
};

}  // namespace artillery::chains
