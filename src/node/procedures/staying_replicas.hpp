#pragma once

#include <string>
#include <vector>

#include "node/procedures/size_census.hpp"

namespace artillery::detail {

/// Returns the `step.size()` replicas that a shrinking chain keeps, best first. Each replica must have an answer.
[[nodiscard]] std::vector<node_id> choose_staying(const size_answers& answers, const node_step& step);

/// Returns why the chain cannot rely on these replicas alone. Empty if it can.
[[nodiscard]] std::string objection_to_staying(const std::vector<node_id>& staying, const size_answers& answers,
                                               const node_step& step);

}  // namespace artillery::detail
