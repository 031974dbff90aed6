#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "worlds/log/log_users.hpp"
#include "worlds/nodes/node_cluster.hpp"

namespace artillery::sim {

enum class transfer_fault : std::uint8_t {
  slow_writer,    ///< `write_snapshot` lasts longer than `snapshot_timeout`, but makes progress
  full_receiver,  ///< for longer than a donor keeps its snapshot
  paused_receiver,
  broken_link,
  restarted_receiver,
  restarted_donor,
  newer_snapshot  ///< is requested at the donor
};
inline constexpr std::size_t transfer_faults = 7;

/// Gives a share of the seeds larger snapshots, and rate limits.
void draw_transfers(std::uint64_t seed, std::vector<log_settings>& all);

/// Empties one node of a healthy cluster, disturbs the transfer of its snapshot, and counts what that costs.
///
/// At most 1.25 times the snapshot's size may be sent.
class transfer_trial {
public:
  transfer_trial(world& where, node_cluster& cluster, log_users& users, std::vector<machine*> machines)
      : world_{where}, cluster_{cluster}, users_{users}, machines_{std::move(machines)} {}

  /// Stages a fault in a share of the seeds. Returns false if it has changed nothing.
  bool run_by_seed();
  void run(machine& receiver, transfer_fault fault);

private:
  [[nodiscard]] bool prepare(const machine& writer);
  [[nodiscard]] bool await_most(const machine& receiver);
  void interrupt(machine& receiver, machine& donor, transfer_fault fault);
  [[nodiscard]] bool draws_new_address(const machine& receiver) const;
  bool await(const std::function<bool()>& done);
  [[nodiscard]] std::uint64_t written_on_disks() const;

  world& world_;
  node_cluster& cluster_;
  log_users& users_;
  std::vector<machine*> machines_;
  std::uint64_t sent_before_ = 0;
};

}  // namespace artillery::sim
