#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "node/procedures/voter_plan.hpp"
#include "node/survey/survey_rounds.hpp"

namespace artillery::detail {

/// Moves a replica to a spare node, so that a vote can follow. The tail admits the spare beyond the chain's size, and
/// the replica that has become surplus withdraws afterwards. The chain never has fewer copies than before.
/// The tail also admits a spare to relieve a drained replica, or if one zone has all replicas.
class replica_mover {
public:
  void update(const std::vector<outgoing_voter>& outgoing, bool is_hand_over_due, node_step& step);

private:
  void note_own_place(const voter_roll& roll, const node_step& step);
  void admit(const std::vector<outgoing_voter>& outgoing, const voter_roll& roll, node_step& step);
  void withdraw(node_step& step);

  bool has_voted_ = false;          ///< at the last update
  std::ptrdiff_t bare_voters_ = 0;  ///< without a replica, at the last update
  bool yields_ = false;             ///< this replica withdraws if the chain has more than its size
  time_point admits_at_{};
  time_point withdraws_at_{};
  survey_rounds spares_;
  survey_rounds replicas_;
};

}  // namespace artillery::detail
