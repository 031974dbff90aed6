#pragma once

#include <string>
#include <vector>

#include "node/survey/survey_rounds.hpp"

namespace artillery::detail {

/// Returns the `step.size()` replicas that a shrinking chain keeps, best first. Each replica must have an answer.
[[nodiscard]] std::vector<node_id> choose_staying(const peer_reports& answers, const node_step& step);

/// Returns why the chain cannot rely on these replicas alone. Empty if it can.
[[nodiscard]] std::string objection_to_staying(const std::vector<node_id>& staying, const peer_reports& answers,
                                               const node_step& step);

}  // namespace artillery::detail
