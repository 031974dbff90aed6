#pragma once

#include <cstdint>
#include <vector>

#include "chains/rebuild/rebuild_checks.hpp"

namespace artillery::chains {

/// The rows of a rebuilt table.
struct rebuild_plan {
  cluster_row cluster{};
  std::vector<chain_source> sources{};
  rebuild_report report{};  ///< with a problem, the plan is incomplete
};

/// Chooses the identity, the epochs, and the most complete copy of each chain (M7). `former`: this node's last copy of
/// the lost table, if any. `drawn`: 64 random bits.
[[nodiscard]] rebuild_plan plan_rebuild(const census& found, const table_rows& former, const host_list& hosts,
                                        std::uint64_t drawn, const step& at);
/// Returns the one write that commits the rebuild. `before`: the rows of the census.
[[nodiscard]] table_write commit_of(const rebuild_plan& plan, const census& found, const table_rows& before);

}  // namespace artillery::chains
