#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "worlds/log/log_users.hpp"
#include "worlds/nodes/node_cluster.hpp"

namespace artillery::sim {

/// Gives a healthy cluster an entry at which all state machines throw, or all processes die. An operator who follows
/// only the nodes' advice then tries to skip it, while nodes crash, pause, lose contact, or apply it after all.
///
/// Promises (L10, L14): the status names only that entry. The operator gets out within minutes. The entry is never
/// skipped if a voter or a replica has applied it.
class poison_trial {
public:
  poison_trial(world& where, node_cluster& cluster, log_users& users, std::vector<machine*> machines)
      : world_{where}, cluster_{cluster}, users_{users}, machines_{std::move(machines)} {}

  /// Runs in a share of the seeds. Returns false if it has changed nothing.
  bool run_by_seed();

private:
  void poison();
  void disturb();
  void end_disturbance();
  void supervise(machine& at);
  void operate();
  void forget_lost_node();
  void check_states();
  [[nodiscard]] bool is_over() const;
  [[nodiscard]] bool has_applied(const machine& at) const;
  [[nodiscard]] machine& any_machine();

  world& world_;
  node_cluster& cluster_;
  log_users& users_;
  std::vector<machine*> machines_;
  detail::random random_{world_.seed_for("poison")};
  std::uint64_t index_ = 0;
  std::vector<log_users::outcome> entries_;
  log_users::outcome skip_;
  std::string refusal_;  // of the last skip at a replica
  std::set<node_id> forgotten_;
  time_point skip_ends_at_{};
  machine* disturbed_ = nullptr;
  time_point disturbed_until_{};
};

}  // namespace artillery::sim
