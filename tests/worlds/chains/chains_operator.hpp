#pragma once

#include <cstddef>
#include <optional>

#include "worlds/chains/chains_process.hpp"

namespace artillery::sim {

/// An operator of many chains. Each function runs the world until its commands have ended.
class chains_operator {
public:
  explicit chains_operator(const chains_site& site) noexcept : site_{site} {}

  /// The node of `at` must run. The command may be refused.
  void drain(machine& at, const node_id& which, bool drains);
  /// Does what the status at a running node says. Returns false if there is no advice. `are_all_up`: as for
  /// `node_operator`.
  bool follow_advice(bool are_all_up);
  /// Whether the root cannot return by itself, and the status of a node advises a rebuild.
  [[nodiscard]] bool is_root_lost() const;
  /// Keeps the table, as `chain repair --force` does. Returns false if no replica of the root's last view is left.
  bool force_root();
  /// Runs `chain restart` at one node after another, from the least complete copy on. Returns false if all refuse.
  bool restart(std::size_t chain);

private:
  [[nodiscard]] std::optional<chains::call_result> run(machine& at, chains::operator_calls::kind what,
                                                       const node_id& node);
  [[nodiscard]] bool may_restart(machine& at, std::size_t chain);

  const chains_site& site_;
};

}  // namespace artillery::sim
