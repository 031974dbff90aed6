#pragma once

#include <vector>

#include "worlds/log/log_users.hpp"

namespace artillery::sim {

/// Runs slow digests that resume applying under a steady load, without faults. They
/// must take a small share of the time, and they must find a divergence.
class digest_trial {
public:
  digest_trial(world& where, const std::vector<machine*>& machines, log_users& users, log_checks& checks) noexcept
      : world_{where}, machines_{machines}, users_{users}, checks_{checks} {}

  /// Makes the digests of a share of the seeds slow.
  void draw_settings() const;
  /// Whether the nodes, which have converged, are fit for `run`.
  [[nodiscard]] bool applies() const;
  /// Leaves the last node diverged.
  void run();

private:
  [[nodiscard]] duration cost() const;
  /// Lets the time of one digest pass, with two intervals of entries.
  void load();

  world& world_;
  const std::vector<machine*>& machines_;
  log_users& users_;
  log_checks& checks_;
};

}  // namespace artillery::sim
