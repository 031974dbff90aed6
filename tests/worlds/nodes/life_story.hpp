#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "worlds/log/log_users.hpp"
#include "worlds/nodes/life_checks.hpp"
#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

/// Ordinary operation with default settings, in which nothing may be lost.
enum class life_episode : std::uint8_t {
  replacement,  ///< all hosts are replaced twice over, each as soon as its successor serves
  lossy_host,
  crash_loop,  ///< a node that has crashed again and again becomes needed
  upgrade,     ///< nodes of 0.4 restart one by one as this release, and a host is replaced half-way
  // --- only with one chain ---
  reimaging,       ///< the first node starts without its directory, and with its first settings
  recovery,        ///< three of five voters are lost, and return after a recovery
  spare_returns,   ///< a node that was replaced becomes needed
  growth_of_log,   ///< a lone node with a replicated log grows to three
  leaving_leader,  ///< the leader of a replicated log leaves under load
};
inline constexpr std::size_t life_episodes = static_cast<std::size_t>(life_episode::leaving_leader) + 1;
inline constexpr std::size_t life_episodes_of_many_chains = static_cast<std::size_t>(life_episode::reimaging);

/// Returns the machines of an episode.
[[nodiscard]] std::vector<node_config> nodes_of(life_episode episode);

/// Stages an episode, and checks the invariants of the life cycle.
class life_story {
public:
  life_story(world& where, node_cluster& cluster, std::vector<const node_load*> loads);

  /// No node may have run yet.
  void stage(life_episode episode);

private:
  void replace_hosts();
  void cut_link_of_voters();
  void lose_packets();
  void lose_streams();
  void stall_streams(const machine& at, std::uint32_t loss, duration length);
  void crash_repeatedly();
  void upgrade();
  void reimage_first_node();
  void recover_without_majority();
  void choose_side();
  void need_replaced_node();
  void grow_with_log();
  void leave_as_leader();

  void add(machine& at);
  /// Lets the node leave, waits for its exit, and destroys its disk.
  void retire(machine& at);
  [[nodiscard]] bool await_contact();
  /// Returns the error of a call.
  std::error_code run(const std::function<void(node_process::result_handler)>& call);
  std::error_code recover_at(machine& at);
  /// Begins a recovery, and restarts the node just after it has voted for the new chain. Returns whether it did.
  bool crash_in_recovery(machine& at);
  [[nodiscard]] std::vector<machine*> replicas_of(const node_checks& chain);
  [[nodiscard]] machine& any_of(const std::vector<machine*>& some);

  world& world_;
  node_cluster& cluster_;
  std::vector<machine>& machines_ = cluster_.machines();
  life_checks checks_;
  log_users log_{cluster_.checks_of_log()};
  detail::random random_{world_.seed_for("life")};
};

}  // namespace artillery::sim
