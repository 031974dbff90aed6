#pragma once

#include <cstddef>
#include <optional>
#include <set>

#include "chains/placement/disk_room.hpp"
#include "chains/placement/host_list.hpp"
#include "chains/step.hpp"
#include "chains/table/table_copy.hpp"

namespace artillery::chains {

/// Applies `next_leave_step` to each shard of a leaving node, with the evidence of the node's survey, and reports the
/// result to the node. `replica_host` withdraws the released replicas meanwhile.
class departure {
public:
  /// No value: the node stays after all.
  void on_notice(std::optional<detail::leave_notice> notice);
  /// `has_table`: the table answers, or has only just stopped to.
  void update(table_copy& copy, const host_list& hosts, bool has_table, step& at);

  [[nodiscard]] bool is_leaving() const noexcept { return notice_.has_value(); }
  [[nodiscard]] bool will_restart() const noexcept {
    return notice_ && notice_->manner == detail::leave_manner::restart;
  }
  /// Whether this chain can do without the node, as of the last update.
  [[nodiscard]] bool is_released(std::size_t chain) const { return released_.contains(chain); }

private:
  [[nodiscard]] bool has_withdrawn(bool is_needed, const host_list& hosts, step& at);

  std::optional<detail::leave_notice> notice_;
  std::optional<detail::departure_report> reported_;
  request_id table_asked_ = 0;              // a copy from this request on shows that the table has answered the call
  std::optional<time_point> needed_until_;  // when a chain last needed the node
  time_point notifies_until_{};
  std::set<std::size_t> released_;
  std::set<std::size_t> held_;  // at any time of this leave
};

}  // namespace artillery::chains
