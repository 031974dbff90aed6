#pragma once

#include <cstddef>
#include <deque>
#include <vector>

#include "worlds/chains/chains_process.hpp"
#include "worlds/nodes/node_load.hpp"

namespace artillery::sim {

/// One chain loses all its replicas, and the operator restarts it. But a node that it had dropped may still have an
/// older copy, and a node that the operator has given up returns with the last copy of the newest writes.
class chain_loss {
public:
  chain_loss(const chains_site& site, detail::random random)
      : site_{site}, random_{random}, chain_{static_cast<std::size_t>(random_.below(site.config.count))} {}

  /// Starts all machines, and runs the world. Does nothing more unless the chain gets all its copies.
  /// `loads` has the users of each chain.
  void stage(std::deque<node_load>& loads);

private:
  /// Returns the machines of the newest view's replicas, if they run.
  [[nodiscard]] std::vector<machine*> holders() const;
  [[nodiscard]] bool await_copies();
  void lose_folder(machine& at);
  [[nodiscard]] bool restart_without(const machine& absent);
  void bring_back(machine& absent);

  const chains_site& site_;
  detail::random random_;
  std::size_t chain_;
};

}  // namespace artillery::sim
