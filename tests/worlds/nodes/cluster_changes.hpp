#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/random.hpp"
#include "worlds/nodes/size_checks.hpp"

namespace artillery::sim {

/// Adds, loses and replaces hosts, and resizes their chain. Each change runs the world until the chain has settled,
/// and checks the result. After a violation, changes have no effect.
class cluster_changes {
public:
  /// The first machine's `expect` is the number of original hosts. The other hosts start when they are needed.
  cluster_changes(world& where, node_cluster& cluster, const node_load& load, detail::random random);

  /// Runs in the middle of each change. It may leave machines down, but must not damage directories.
  std::function<void()> fault = [] {};

  void bootstrap();
  void resize(std::size_t size);
  /// The dropped hosts lose power for good, at the moment when the end is reported.
  void shrink_and_switch_off(std::size_t size);
  /// Restarts a lone node with this `expect`.
  void grow_by_restart(std::size_t size);
  /// Calls two nodes at the same time. Both sizes must differ from the present one, and from each other.
  void resize_twice(std::size_t one, std::size_t other);
  /// Returns to the present size before the chain has reached this one.
  void resize_and_undo(std::size_t size);
  void ask_for_invalid_sizes();
  /// The voters with the lowest numbers lose power, and other hosts start. With `replace_voters`, no command follows.
  void lose_voters(std::size_t count);
  /// Starts all machines, including replaced voters with their old directories.
  void start_all_machines();
  /// Calls any node, and neither waits nor checks.
  void request_size(std::size_t size);

  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  [[nodiscard]] voter_checks& checks_of_voters() noexcept { return voters_; }
  [[nodiscard]] size_checks& checks_of_size() noexcept { return sizes_; }

private:
  using outcome = std::shared_ptr<std::optional<detail::call_result>>;

  [[nodiscard]] bool has_failed() { return !cluster_.checks().violations().empty(); }
  [[nodiscard]] std::vector<machine*> hosts_in_service();
  /// Returns null if all are down.
  [[nodiscard]] machine* any_running_node();
  void add_hosts(std::size_t total);
  outcome call_resize(std::size_t size, const resize_options& how);
  std::error_code await(const outcome& of);
  void resize_until_done(std::size_t size, const resize_options& how);
  void switch_off_spares();
  void suffer_fault();
  void settle();

  world& world_;
  node_cluster& cluster_;
  detail::random random_;
  voter_checks voters_;
  size_checks sizes_;
  std::size_t size_;
  bool switches_off_ = false;
};

}  // namespace artillery::sim
