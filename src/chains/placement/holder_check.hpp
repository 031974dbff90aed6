#pragma once

#include <cstddef>
#include <vector>

#include "artillery/membership/types.hpp"
#include "chains/step.hpp"

namespace artillery::chains {

/// M3: asks the replicas of a view whether they still serve, just before this node deletes its own copy. Neither the
/// table nor the member list shows at once that they were all lost.
class holder_check {
public:
  /// Returns true once after all replicas have answered for this view. Asks again while they do not.
  [[nodiscard]] bool poll(std::size_t chain, const replication::view& view, step& at);
  /// Ignores the answers to other calls.
  void on_answers(call_id call, const std::vector<membership::answer>& answers);

private:
  call_id call_ = 0;
  time_point asks_at_ = time_point::min();
  std::vector<membership::answer> answers_;
};

}  // namespace artillery::chains
