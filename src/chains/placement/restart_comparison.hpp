#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "artillery/membership/types.hpp"
#include "chains/placement/host_list.hpp"
#include "chains/step.hpp"
#include "chains/table/rows.hpp"

namespace artillery::chains {

/// Asks the hosts about their copies for `detail::judge_restart`, and passes the verdicts to the shards of this node.
class restart_comparison {
public:
  /// `members_known_at`: until then, membership may not have met a host that runs.
  void update(const table_rows& table, const host_list& hosts, time_point members_known_at, step& at);
  /// Ignores the answers to other calls.
  void on_answers(call_id call, const std::vector<membership::answer>& answers);

private:
  /// Gives the replica its verdict, or returns a host that has yet to be heard.
  [[nodiscard]] node_id judge(std::size_t chain, const std::vector<node_id>& asked, const host_list& hosts, step& at);
  void ask(std::vector<node_id> members, step& at);

  survey_answers answers_;  // the newest one of each host, since a replica began to wait
  call_id call_ = 0;
  time_point asks_at_ = time_point::min();
  time_point judges_at_ = time_point::min();
  std::optional<time_point> reports_at_;  // `max` after the wait was reported
};

}  // namespace artillery::chains
