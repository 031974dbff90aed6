#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "sim/run_options.hpp"
#include "worlds/nodes/cluster_changes.hpp"
#include "worlds/nodes/node_year.hpp"

namespace artillery::sim {

/// The cluster of a `size_story`.
struct size_plan {
  std::vector<node_config> nodes;
  bool loses_originals = false;  ///< all original hosts are lost, instead of resizes
  bool has_log = false;

  /// Three seeds of forty have a plan, and all from 1,000,000 to 1,999,999.
  [[nodiscard]] static std::optional<size_plan> of_seed(std::uint64_t seed);
};

/// Draws changes of a cluster, and a fault for the middle of each.
///
/// Two of three stories resize a chain two or three times. The others lose three original voters in turn, or two of
/// five at once, and only start new nodes. Three of four changes suffer a fault, and half of these faults wait for a
/// hand-over of the votes. Then all lost nodes return with their directories.
class size_story {
public:
  size_story(world& where, node_cluster& cluster, const node_load& load, const run_options& options,
             const size_plan& plan);

  /// No node may have run yet. Afterwards all machines run. `on_bootstrap` is called once the chain serves.
  void stage(const std::function<void()>& on_bootstrap);
  /// Call it before each later event, which may damage directories.
  void before_event(bool has_damage);
  /// Whether a finding describes a state that no operator can repair.
  [[nodiscard]] bool is_true(const finding& what);
  void check_rest() { changes_.checks_of_size().check_rest(); }

private:
  void next_change();
  [[nodiscard]] std::size_t size_other_than(std::size_t one, std::size_t other);
  void await_critical_moment();
  void stage_fault();
  void stall(machine& at);

  world& world_;
  node_cluster& cluster_;
  const run_options& options_;
  const size_plan& plan_;
  detail::random random_;
  node_year year_;
  cluster_changes changes_;
  std::size_t hosts_;
};

}  // namespace artillery::sim
