#pragma once

#include <optional>
#include <vector>

#include "node/procedures/voter_plan.hpp"
#include "node/survey/survey_rounds.hpp"

namespace artillery::detail {

/// Finds a learner or a spare for the vote of a node that leaves or is absent, so that no vote waits for a copy.
///
/// Such a node would leave without any wait, since it has no part in the chain. So the head first *nominates* it in its
/// report, and then asks it again. Either the head learns of the leave, or the node learns of its nomination.
class stand_in_search {
public:
  /// Returns the hand-over when its new voter has answered after its nomination.
  [[nodiscard]] std::optional<planned_voters> update(const voter_plan& plan, const voter_roll& roll, node_step& step);

  /// The nominee has not taken the vote, so the next search asks all nodes again.
  void drop_nominee() noexcept { nominee_ = {}; }
  [[nodiscard]] const node_id& nominee() const noexcept { return nominee_; }

private:
  survey_rounds survey_;
  node_id nominee_;
  duration pause_{};  ///< grows while no node offers, since the question goes to all members
  time_point looks_at_{};
  std::size_t members_ = 0;  ///< a change ends the pause
};

}  // namespace artillery::detail
