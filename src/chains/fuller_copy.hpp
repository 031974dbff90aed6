#pragma once

#include "chains/diagnosis.hpp"

namespace artillery::chains {

/// Compares the copies with which a chain could be restarted. Sets `last_here` and `fuller_copy` of each chain, as the
/// node `self` sees them. `into` must have the other results of the survey.
void find_fuller_copies(const node_id& self, const survey_answers& answers, status& into);

}  // namespace artillery::chains
