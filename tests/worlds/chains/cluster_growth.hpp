#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "sim/run_options.hpp"
#include "worlds/chains/chains_process.hpp"

namespace artillery::sim {

/// M8: scenarios in which a cluster must change without an operator's repairs. Each runs the world until it has ended.
class cluster_growth {
public:
  cluster_growth(const chains_site& site, const run_options& options, detail::random random) noexcept
      : site_{site}, options_{options}, random_{random} {}

  /// One node grows to all machines. It is resized up and down, with a fault during each resize.
  /// Without a fault, and with `has_sound_links`, no write may wait long.
  void resize_from_one(bool has_sound_links);
  /// The chains need new replicas, while one node has a blocked port or cannot reach the table.
  void repair_past_obstacle();
  /// The first three of six machines are lost one after another, and the others are started.
  void lose_founders();

private:
  bool resize(std::size_t copies, std::size_t root);
  [[nodiscard]] bool try_resize(machine& at, std::size_t copies, std::size_t root);
  [[nodiscard]] chains::call_result call(machine& at, chains::operator_calls::kind what, std::size_t copies);
  void check_pauses(time_point since);
  void disturb();
  void add_unusable_node();
  void cut_off_planner();
  void block_replicas(const machine& of);
  void set_port_closed(const machine& of, bool is_closed);
  void add(machine& at);
  void lose(machine& at);

  /// Waits until `lack` returns an empty text. Fails the run, and returns false, if that takes too long.
  bool await(const std::function<std::string()>& lack);
  /// Names a chain that lacks this number of replicas at running nodes, or has others.
  [[nodiscard]] std::string wrong_copies(std::size_t copies) const;
  /// Likewise for the replicas and the voters of the root.
  [[nodiscard]] std::string wrong_root(std::size_t size) const;
  [[nodiscard]] std::string crowded_zone() const;
  [[nodiscard]] bool are_running(const std::vector<replication::member>& members, std::size_t count) const;
  [[nodiscard]] machine& any_of_first(std::size_t count) {
    return machines_[static_cast<std::size_t>(random_.below(count))];
  }

  const chains_site& site_;
  const run_options& options_;
  detail::random random_;
  std::vector<machine>& machines_ = site_.cluster.machines();
  bool is_calm_ = false;  ///< the resizes meet no fault
  bool has_root_ = machines_.front().config.chains.has_root;
};

}  // namespace artillery::sim
