#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "artillery/membership/types.hpp"
#include "chains/step.hpp"
#include "chains/table/rows.hpp"

namespace artillery::chains {

/// M3: asks the replicas of a view whether they still serve, just before this node deletes its own copy. Neither the
/// table nor the member list shows at once that they were all lost.
class holder_check {
public:
  /// Returns true once after the answers have satisfied `may_delete`. Asks again until then.
  [[nodiscard]] bool poll(std::size_t chain, const replication::view& view, step& at);
  /// Ignores the answers to other calls.
  void on_answers(call_id call, const std::vector<membership::answer>& answers);
  /// Whether a question has ended without that result, and none has had it since.
  [[nodiscard]] bool has_failed() const noexcept { return has_failed_; }

private:
  bool has_failed_ = false;
  call_id call_ = 0;
  time_point asks_at_ = time_point::min();
  survey_answers answers_;
};

/// M3: a replica can serve although its files are damaged. After a shrink to one copy, no other replica can repair
/// them. So a node keeps its dropped copy, unless it has seen that the only holder wrote new files.
class fresh_copy_check {
public:
  /// Notes the learner to which this node sends a snapshot. A learner that needs only records keeps its old files.
  void observe(const replication::replica_status& here, const cluster_row& cluster);
  [[nodiscard]] bool allows_deletion(const replication::view& view, const cluster_row& cluster) const;

private:
  std::optional<replication::replica_id> receiver_;
};

}  // namespace artillery::chains
