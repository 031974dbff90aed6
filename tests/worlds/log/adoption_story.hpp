#pragma once

#include <vector>

#include "sim/run_options.hpp"
#include "worlds/log/log_users.hpp"
#include "worlds/nodes/node_cluster.hpp"

namespace artillery::sim {

/// Gives a stopped node a database from elsewhere, and lets its program call `async_adopt`.
void import_database(machine& at, const hashed_state& content, log_checks& checks);

/// L12: in a share of the runs with state machines, the log begins with an adoption. Call it before any node starts.
///
/// The adoption meets crashes, competing adopters and early entries. Exactly one adopter must succeed, durably, and
/// none after an entry. No refused database may be replaced. Entries must wait for `replicas_min` copies.
class adoption_story {
public:
  adoption_story(world& where, node_cluster& cluster, const run_options& options, log_users& users)
      : world_{where}, cluster_{cluster}, options_{options}, users_{users}, random_{where.seed_for("adoption")} {}

  void stage();

private:
  void adopt_first();
  void adopt_late();
  void give_database(machine& at, std::uint64_t index);
  void interrupt(machine& at);
  void restart(machine& at);
  void start_all();
  void check_copies(const machine& adopter);
  void check_refusal(machine& at);
  void check_older_database(machine& at, std::uint64_t index);
  void empty(machine& at);
  [[nodiscard]] bool is_adopted(const machine& at);

  world& world_;
  node_cluster& cluster_;
  const run_options& options_;
  log_users& users_;
  detail::random random_;
  std::vector<machine*> machines_;  // with a state machine, in random order
  bool has_crashes_ = false;
};

}  // namespace artillery::sim
