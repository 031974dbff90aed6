#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "worlds/log/log_users.hpp"
#include "worlds/nodes/node_cluster.hpp"

namespace artillery::sim {

/// The users of L11 in a `log_year`. Half of the runs have conditional entries. In a third, all nodes become
/// candidates.
///
/// At the end, all nodes must name one stable leader, which is then paused until it is deposed.
class log_leaders {
public:
  log_leaders(world& where, node_cluster& cluster, log_users& users)
      : world_{where}, cluster_{cluster}, users_{users}, random_{where.seed_for("terms")} {}

  void begin(const std::vector<machine*>& machines);
  /// The nodes remain candidates.
  void end_load() noexcept { has_load_ = false; }
  /// Checks that a leader keeps its term, and then pauses it until it is deposed. The logs must have converged. Returns
  /// whether they must do so again, which happens at most once.
  [[nodiscard]] bool check_leader(bool may_pause);

private:
  struct writer {
    std::uint64_t submitter = 0;  // of the log that is a candidate
    std::uint64_t term = 0;       // its newest one
    bool leads = false;
  };

  void start_candidates();
  void campaign(const machine& at);
  [[nodiscard]] machine* leader();
  [[nodiscard]] machine& any_machine();
  void forward(std::size_t padding, const log_users::outcome& into, time_point deadline);
  void next_call();
  void submit_series(const machine& at);
  void pause_until_deposed(machine& at);

  world& world_;
  node_cluster& cluster_;
  log_users& users_;
  detail::random random_;
  std::vector<machine*> machines_;
  std::map<std::size_t, writer> writers_;  // by machine
  bool has_load_ = true;
  bool has_checked_ = false;
};

}  // namespace artillery::sim
