#pragma once

#include <string>
#include <vector>

#include "base/random.hpp"
#include "sim/run_options.hpp"
#include "worlds/nodes/node_cluster.hpp"
#include "worlds/nodes/node_load.hpp"

namespace artillery::sim {

/// Stages one fault that slows disks or a process down, mostly while the chain is busy. If the chain was healthy
/// before, it also checks how the chain copes.
///
/// A healthy chain must continue, and must drop no replica if all disks are slow.
class slow_machines {
public:
  slow_machines(world& where, node_cluster& cluster, node_load& load, detail::random random) noexcept
      : world_{where}, cluster_{cluster}, load_{load}, random_{random} {}

  /// Runs the world until the fault is over. It may leave a machine down. `loses_messages`: the network does, so no
  /// time is checked.
  void stage(const run_options& options, bool loses_messages);

private:
  void slow_all_disks();
  void slow_one_disk(machine& at, machine* crashes);
  void slow_disks_by_turns();
  void hang_disk(machine& at);
  void slow_process(machine& at);

  void slow_down(machine& at, duration sync, duration length);
  /// Returns the machines of the newest view's replicas, in the order of their numbers.
  [[nodiscard]] std::vector<machine*> replicas();
  [[nodiscard]] bool is_healthy();
  [[nodiscard]] bool has_served_since(time_point since);
  void expect(bool holds, const std::string& otherwise);

  world& world_;
  node_cluster& cluster_;
  node_load& load_;
  detail::random random_;
  bool checks_progress_ = false;
};

}  // namespace artillery::sim
