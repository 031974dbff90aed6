#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <system_error>
#include <vector>

#include "artillery/node/types.hpp"
#include "chains/diagnosis.hpp"

namespace artillery::chains {

/// Compares the copies with which a chain could be restarted. Sets `last_here` and `fuller_copy` of each chain, as the
/// node `self` sees them. `into` must have the other results of the survey.
void find_fuller_copies(const node_id& self, const survey_answers& answers, status& into);
/// Returns a copy that is, or may be, more complete than one that ends with `last`. The copy of `self` counts only if
/// it is readable.
[[nodiscard]] std::optional<held_copy> copy_beyond(const replication::version& last, std::size_t chain,
                                                   const node_id& self, const survey_answers& answers,
                                                   const std::vector<host_status>& hosts);

/// What `node::async_recover` does for a cluster whose table is intact.
struct restart_plan {
  std::error_code error{};
  recovery_report report{};
  std::vector<std::size_t> chains{};  ///< to restart at this node
  bool is_partial = false;            ///< other lost chains must be recovered elsewhere
};
/// Restarts the lost chains of which this node has the best copy. `surveyed`: after `find_fuller_copies`. `hosted`: the
/// chains that have a replica at this node.
[[nodiscard]] restart_plan plan_restarts(const status& surveyed, const survey_answers& answers,
                                         const std::set<std::size_t>& hosted);
[[nodiscard]] recovery_report describe_rebuild(std::error_code error, const rebuild_report& rebuilt);

/// Returns a node that is about to restart the chain from its disk (R14), so that the chain needs no recovery.
[[nodiscard]] std::optional<node_id> returning_replica(std::size_t chain, const replication::view& view,
                                                       const survey_answers& answers);

}  // namespace artillery::chains
