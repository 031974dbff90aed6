#pragma once

#include <cstddef>
#include <cstdint>

#include "base/random.hpp"
#include "chains/placement/host_list.hpp"
#include "chains/step.hpp"
#include "chains/table/table_copy.hpp"

namespace artillery::chains {

/// The name of each replica in the first view of its chain. Nothing is written in that epoch.
inline constexpr std::uint64_t founding_incarnation = 1;

/// Returns the number of nodes that hold all replicas.
[[nodiscard]] std::size_t nodes_needed(std::size_t chains, std::size_t copies) noexcept;

/// Returns the next changes of a table that has its row `cluster`: of its nodes, new chains, or moves.
[[nodiscard]] table_update plan(const table_rows& table, const host_list& hosts, const settings& own, time_point now,
                                std::uint64_t time_of_day);

/// Founds the cluster, and writes what `plan` returns. A wrong or a second planner costs copying, and never data.
///
/// It writes `cluster` when enough nodes are present and none of them knows a cluster, and then the first views. If a
/// node has a restored backup, the nodes with the data write those instead.
/// A node that has been cut off from the table for 3 s says so in its tag, and the next lowest one plans.
class planner {
public:
  explicit planner(detail::random random) noexcept : random_{random} {}

  /// Whether this node plans: the root's head, or else the host with the lowest id that reaches the table.
  [[nodiscard]] static bool is_in_charge(const table_rows& table, const host_list& hosts, const step& at);
  /// `has_news`: the copy or the hosts have changed.
  void update(table_copy& copy, const host_list& hosts, bool has_news, step& at);
  void on_written(request_id request, table_copy& copy, const step& at);

private:
  [[nodiscard]] table_update found(const table_copy& copy, const host_list& hosts, step& at);

  detail::random random_;
  request_id writing_ = 0;
  request_id needs_copy_from_ = 1;
  time_point plans_at_ = time_point::min();
  time_point erases_at_ = time_point::min();
};

}  // namespace artillery::chains
