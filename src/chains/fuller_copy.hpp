#pragma once

#include <cstddef>
#include <optional>
#include <vector>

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

}  // namespace artillery::chains
