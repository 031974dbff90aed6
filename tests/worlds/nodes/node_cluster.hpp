#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/random.hpp"
#include "worlds/log/log_checks.hpp"
#include "worlds/nodes/data_chains.hpp"
#include "worlds/nodes/node_checks.hpp"
#include "worlds/nodes/node_hosts.hpp"

namespace artillery::sim {

/// The simulated machines, and what can be done to them. It tells the checks about each step.
class node_cluster {
public:
  node_cluster(world& where, const std::vector<node_config>& configs, detail::random random);

  [[nodiscard]] std::vector<machine>& machines() noexcept { return machines_; }
  [[nodiscard]] node_checks& checks() noexcept { return checks_; }
  /// With many chains: the checks of each.
  [[nodiscard]] std::deque<node_checks>& checks_of_chains() noexcept { return checks_of_chains_; }
  [[nodiscard]] node_hosts& hosts() noexcept { return hosts_; }
  /// With many chains: returns that part of a process that has just started.
  std::function<std::unique_ptr<data_chains>(machine&)> make_chains;
  /// If set, it gets the events of membership at each node, as an application does.
  std::function<void(machine&, const membership::event&)> on_member;
  /// If set, it is called when the tail of a shard gives up a copy for this learner.
  std::function<void(const node_id&)> on_abandoned_copy;
  [[nodiscard]] log_checks& checks_of_log() noexcept { return checks_of_log_; }
  /// Writes a step into the trace, and counts it.
  void note(const std::string& step, const machine& at);
  [[nodiscard]] std::uint64_t count_of(const std::string& step) const;

  // --- processes; nothing happens if the node is in that state already ---
  void start(machine& at);
  void kill(machine& at, bool loses_power);
  /// Lets the node leave in order, and runs the world until it has ended. Kills it if it waits for too long.
  void stop(machine& at);
  void partition(const std::vector<std::size_t>& one_side);
  void heal();

  // --- directories; the node is killed first ---
  void lose_directory(machine& at);
  /// Removes the folder `register`, and keeps the id and the log.
  void lose_vote(machine& at);
  void cut_log_short(machine& at, std::size_t items, chain_choice chain = {});
  void put_back(machine& at, const simulated_directory& older);
  /// Replaces the directory by one with the data of `source`, as `artillery backup --dir` and `artillery restore` do.
  void restore(machine& at, const replica_disk& source);

private:
  void replace_directory(const std::string& step, machine& at, simulated_directory by);
  void on_event(machine& at, const node_event& what);

  world& world_;
  detail::random random_;
  std::vector<machine> machines_;
  node_hosts hosts_;
  node_checks checks_;
  std::deque<node_checks> checks_of_chains_;
  log_checks checks_of_log_{checks_};
  std::map<std::string, std::uint64_t> counts_;
};

}  // namespace artillery::sim
