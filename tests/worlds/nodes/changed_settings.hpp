#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/random.hpp"
#include "worlds/nodes/node_cluster.hpp"

namespace artillery::sim {

/// A cluster that an operator grows. Its machines are the former hosts, one client, and the new hosts, in this order.
struct growth_plan {
  std::size_t from = 1;  ///< `expect` and number of the former hosts
  std::size_t to = 3;    ///< likewise of the new ones

  /// One seed of twenty has a plan.
  [[nodiscard]] static std::optional<growth_plan> of_seed(std::uint64_t seed);
  [[nodiscard]] std::vector<node_config> nodes() const;
};

/// An operator who starts nodes with other settings, first in the wrong ways, and then as their status advises.
///
/// The check knows nothing of chains or histories: no strong read may deny a write that was acknowledged at the start.
class changed_settings {
public:
  changed_settings(world& where, node_cluster& cluster, growth_plan plan, detail::random random);

  /// No node may have run yet. Afterwards all hosts expect `growth_plan::to`.
  void stage();

private:
  void start_new_hosts(std::size_t chains);
  void found_chain_apart();
  void remove_new_hosts();
  void restart_former_hosts();
  void restart_with(machine& at, std::size_t expect);
  void grow_by_backup();
  void grow_by_restarts();

  void write_witness();
  /// Runs the world, and reads the witness at each node.
  void read_for(duration time);
  void await_witness(const std::vector<machine*>& at);

  world& world_;
  node_cluster& cluster_;
  growth_plan plan_;
  detail::random random_;
  std::vector<machine*> former_;
  machine& client_;
  std::vector<machine*> added_;
  bool is_written_ = false;
  bool has_chain_apart_ = false;      ///< the new hosts could not know of the data
  std::vector<time_point> found_at_;  ///< by machine: start of the last read that found the witness
};

}  // namespace artillery::sim
