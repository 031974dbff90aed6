#pragma once

#include <string>

#include "node/life_cycle/peer_report.hpp"
#include "node/node_step.hpp"

namespace artillery::detail {

/// Names a replica that has not confirmed the view and the size of this step. Empty if all have, except older releases.
[[nodiscard]] std::string explain_unconfirmed(const peer_reports& reports, const node_step& step);
/// Names a replica that has answered, but is no complete copy. Empty if there is none.
[[nodiscard]] std::string explain_incomplete(const peer_reports& reports, const node_step& step);

}  // namespace artillery::detail
