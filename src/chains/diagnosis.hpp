#pragma once

#include <cstddef>
#include <set>
#include <string>

#include "chains/placement/host_list.hpp"
#include "chains/step.hpp"
#include "chains/table/rows.hpp"

// The state of the chains, for operators.

namespace artillery::chains {

/// Returns the lowest `chain_status::copies` of `status_of` without a survey.
[[nodiscard]] std::size_t fewest_copies(const settings& own, const table_rows& table, const host_list& hosts) noexcept;
/// Returns the state of the chains, with the findings about their copies and placement. `answers` is null without a
/// survey; then the chains in `dead`, whose copy at this node is of no use, count as not serving. The remark and the
/// warnings are not rendered yet.
[[nodiscard]] status status_of(const settings& own, const table_rows& table, const host_list& hosts,
                               const survey_answers* answers, time_point now, const std::set<std::size_t>& dead = {});
/// Returns the finding about a table that has refused a write with this error.
[[nodiscard]] finding refused_write_finding(const node_id& self, const std::string& error);

}  // namespace artillery::chains
