#pragma once

#include <string>
#include <vector>

#include "chains/placement/host_list.hpp"
#include "chains/placement/placement.hpp"
#include "chains/step.hpp"

namespace artillery::chains {

[[nodiscard]] std::string explain_shortage(const space_shortage& lacking);

/// Describes the moves that have not ended, or that the planner has yet to begin. Empty if there are none.
[[nodiscard]] std::string pending_changes(const settings& own, const table_rows& table, const host_list& hosts,
                                          time_point now);
/// Adds a finding for each move that has stalled or was abandoned.
void examine_stalls(const table_rows& table, const host_list& hosts, std::vector<finding>& into);

}  // namespace artillery::chains
