#pragma once

#include <vector>

#include "node/chain_lives.hpp"
#include "node/diagnosis/status_report.hpp"

namespace artillery::detail {

/// A node that is up.
struct examined_node {
  const node_settings& settings;
  const node_report& report;
  const node_facts& facts;
  const node_status& status;       ///< with the replica and the figures
  const replication::view& chain;  ///< epoch 0: the node serves none
  const chain_lives& lives;
  std::size_t size;  ///< see `node_step::size`

  /// Whether the node's own chain is in force.
  [[nodiscard]] bool has_chain() const noexcept { return report.chain == chain_state::formed && chain.epoch != 0; }
};

/// Returns the problems of a node and of its own chain, which is the root if there are many. Causes precede effects.
[[nodiscard]] std::vector<finding> examine_node(const examined_node& node);

/// Whether the cluster is meant to have no chain, and no member hosts a replica.
[[nodiscard]] bool is_chainless(const node_settings& settings, const chain_lives& lives);

}  // namespace artillery::detail
