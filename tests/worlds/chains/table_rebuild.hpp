#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "worlds/chains/chains_process.hpp"

namespace artillery::sim {

/// An operator who rebuilds the table of views, while machines are away or crash. Each function runs the world.
class table_rebuild {
public:
  table_rebuild(const chains_site& site, detail::random random) noexcept : site_{site}, random_{random} {}

  /// Checks that a cluster at rest refuses a rebuild.
  void try_intact_table();
  /// Stops most voters of the root, or all of them. Returns false if no other node would be left.
  bool lose_root();
  /// Whether the health report of any node advises a rebuild.
  [[nodiscard]] bool is_advised() const;
  /// Follows that advice, and then starts all machines. Returns true if all nodes use one rebuilt table.
  bool stage();

private:
  using outcome = std::shared_ptr<std::optional<chains::call_result>>;

  [[nodiscard]] std::vector<machine*> running_hosts() const;
  [[nodiscard]] machine& any_host();
  [[nodiscard]] static outcome begin(machine& at, bool is_confirmed);
  chains::call_result run(machine& at, bool is_confirmed);
  void interrupt_attempt();
  void follow_advice();
  void await_rebuilt_table();
  [[nodiscard]] bool is_finished() const;

  const chains_site& site_;
  detail::random random_;
  std::string problem_;  ///< of the last call
};

}  // namespace artillery::sim
