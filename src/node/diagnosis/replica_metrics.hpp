#pragma once

#include <vector>

#include "artillery/metrics.hpp"
#include "artillery/node/types.hpp"

namespace artillery::detail {

/// Reports the figures of a survey as metrics with the label `replica`.
void visit_replica_figures(const std::vector<replica_figures>& all, const metric_sink& visit);

}  // namespace artillery::detail
