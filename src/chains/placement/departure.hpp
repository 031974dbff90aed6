#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "artillery/node/types.hpp"
#include "chains/placement/host_list.hpp"
#include "chains/step.hpp"
#include "chains/table/rows.hpp"

namespace artillery::chains {

/// Decides when a node that leaves may go. `replica_host` withdraws the released replicas meanwhile.
class departure {
public:
  void begin(call_id call, const leave_options& how, time_point now);
  /// Undoes a departure that has completed.
  void undo() {
    if (calls_.empty()) *this = {};
  }
  /// `has_table`: the table answers, so that replicas can move.
  void update(const table_rows& table, const host_list& hosts, bool has_table, step& at);

  [[nodiscard]] bool is_leaving() const noexcept { return since_.has_value(); }
  /// Whether this chain can do without the node, as of the last update.
  [[nodiscard]] bool is_released(std::size_t chain) const { return released_.contains(chain); }
  /// What the node waits for; empty if it does not wait.
  [[nodiscard]] const std::string& remark() const noexcept { return remark_; }

private:
  void complete(std::error_code error, step& at);

  std::vector<call_id> calls_;
  std::optional<time_point> since_;
  time_point until_{};
  time_point needed_until_{};  // when a chain last needed it
  time_point notifies_until_{};
  bool is_forced_ = false;
  std::set<std::size_t> released_;
  std::string remark_;
};

}  // namespace artillery::chains
