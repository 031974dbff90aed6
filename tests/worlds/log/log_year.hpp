#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "sim/run_options.hpp"
#include "worlds/log/digest_trial.hpp"
#include "worlds/log/log_leaders.hpp"
#include "worlds/log/log_users.hpp"
#include "worlds/nodes/node_cluster.hpp"

namespace artillery::sim {

/// The load and the faults of the nodes' logs, beside the events of a `node_year`.
///
/// At the end, all logs must be complete and equal, and their journals small. Only damage or nodes without disks may
/// cost all copies. Then each node must report that, and no entry may succeed.
class log_year {
public:
  log_year(world& where, node_cluster& cluster, const run_options& options, bool has_damage);

  /// Begins load and faults, if any machine has a log.
  void begin();
  void end_faults();
  [[nodiscard]] log_users& users() noexcept { return users_; }
  /// Ends the load, follows the logs' advice, and checks that they converge. `await_chain` runs after restarts.
  void settle(const std::function<void()>& await_chain);
  [[nodiscard]] const log_users::totals& succeeded() const noexcept { return users_.succeeded(); }
  [[nodiscard]] const log_checks::pipeline_totals& pipelined() const noexcept {
    return cluster_.checks_of_log().pipelined();
  }

private:
  void within(duration longest, std::function<void()> what);
  [[nodiscard]] machine& any_machine();
  void next_burst();
  void next_wait();
  void next_pipeline();
  void call(const machine& at);
  void next_fault();
  void damage(machine& at);
  void upgrade(machine& at);
  /// Returns whether it did.
  bool swap_database(machine& at);
  void interrupt_loads();
  [[nodiscard]] bool converges();
  [[nodiscard]] bool has_lost_all_copies() const;
  void check_rest();
  void lose_all_states();
  void check_refusal();
  void check_first_comparison();

  world& world_;
  node_cluster& cluster_;
  const run_options& options_;
  bool has_damage_;
  detail::random random_;
  detail::random of_pipelines_;
  detail::random of_waits_{world_.seed_for("waits")};
  detail::random of_loads_{world_.seed_for("loads")};
  log_users users_;
  log_leaders leaders_{world_, cluster_, users_};
  std::vector<machine*> machines_;  // with a log
  digest_trial digests_{world_, machines_, users_, cluster_.checks_of_log()};
  bool has_load_ = true;
  bool has_faults_ = true;
  bool has_flaws_ = false;
};

}  // namespace artillery::sim
