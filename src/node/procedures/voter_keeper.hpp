#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <system_error>
#include <vector>

#include "node/node_step.hpp"
#include "node/procedures/replica_mover.hpp"
#include "node/procedures/stand_in_search.hpp"
#include "node/procedures/voter_plan.hpp"

namespace artillery::detail {

/// Makes the voters of the chain match its size and its replicas. The head carries out one hand-over at a time. Every
/// node measures how long voters have been absent, so that a new head need not wait again.
class voter_keeper {
public:
  void on_reply(const node_reply& reply) { reply_ = reply.error; }
  /// See `stand_in_search`.
  [[nodiscard]] const node_id& nominee() const noexcept { return stand_ins_.nominee(); }
  void update(node_step& step);

private:
  /// Returns whether this node, as the head, looks for a stand-in.
  [[nodiscard]] bool tend_votes(node_step& step);
  [[nodiscard]] std::vector<node_id> find_lost_voters(const voter_roll& roll, node_step& step);
  void hand_over(const planned_voters& plan, const voter_roll& roll, node_step& step);
  void end_hand_over(std::error_code error, node_step& step);

  std::map<replication::replica_id, time_point> missing_since_;
  std::optional<std::vector<replication::member>> proposed_;  ///< set during a hand-over
  std::optional<std::error_code> reply_;
  std::error_code last_error_;
  std::vector<node_id> failed_;  ///< see `voter_plan`
  duration pause_{};             ///< grows with each failure in a row
  time_point retry_at_{};
  replica_mover mover_;
  stand_in_search stand_ins_;
};

}  // namespace artillery::detail
