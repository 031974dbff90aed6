#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "artillery/chains.hpp"

namespace artillery::admin::http {

/// A snapshot of the node, which all clients share.
struct node_facts {
  node_facts(const artillery::node& node, bool leaves);

  /// Explains why clients should not use this agent now. Empty if they can.
  [[nodiscard]] std::string why_not_ready() const;
  /// Likewise, but the agent must also be a complete replica of the chain.
  [[nodiscard]] std::string why_no_replica() const;
  /// Like `why_not_ready`, but outages of data chains count only if no chain serves.
  /// As a readiness probe, it thus keeps one failed shard from taking every pod out of service.
  [[nodiscard]] std::string why_node_not_ready() const;
  /// Explains which replica of this agent is not back in its chain. Empty if all are, or it should have none. It
  /// leaves out chains that no replica serves, once this agent has read its copy.
  [[nodiscard]] std::string why_not_in_place() const;
  /// Returns how many of these nodes are alive or suspected.
  [[nodiscard]] std::size_t present(const std::vector<artillery::replication::member>& nodes) const;

  artillery::time_point taken = artillery::clock::now();
  artillery::node_status status;
  artillery::replication::view chain;                  ///< epoch 0: there is none
  std::vector<artillery::membership::member> members;  ///< sorted by id
  artillery::chains::status table;                     ///< has no chains if the node has no table
  bool is_leaving;
  std::string why_not_alive;  ///< empty unless /healthz fails; the other facts are then outdated

private:
  [[nodiscard]] bool is_replica_of_own_chain() const;
};

}  // namespace artillery::admin::http
