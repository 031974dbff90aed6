#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "base/random.hpp"
#include "sim/run_options.hpp"
#include "worlds/nodes/node_operator.hpp"

namespace artillery::sim {

/// What happens to a cluster in a year. Each event runs the world until it is over. Some leave machines down.
class node_year {
public:
  /// `has_damage`: directories are damaged, and the operator makes mistakes.
  node_year(world& where, node_cluster& cluster, const run_options& options, bool has_damage) noexcept
      : world_{where}, cluster_{cluster}, options_{options}, has_damage_{has_damage} {}

  /// Stages the event that these numbers draw.
  void next_event(detail::random random);

private:
  void restart_one_by_one();
  void cut_power();
  void stop_all();
  void crash_one();
  void split_network();
  void change_address();
  void damage(machine& at);
  void damage_all_logs();
  void lose_majority();
  void restore_backup();
  void copy_directory();
  /// Starts the machines in any order, some late, and some not at all.
  void start_all();

  void wait_up_to(duration longest);
  [[nodiscard]] machine& any_machine();
  [[nodiscard]] std::vector<machine*> in_any_order();

  world& world_;
  node_cluster& cluster_;
  const run_options& options_;
  bool has_damage_;
  detail::random random_{0};                           ///< of the current event
  std::map<std::size_t, simulated_directory> copies_;  ///< by machine
};

}  // namespace artillery::sim
