#pragma once

#include "artillery/metrics.hpp"
#include "artillery/replication/log_types.hpp"

namespace artillery::replication {

class log_driver;

// Like the members of `replicated_log`, for a node, which does not have that handle. Any thread may call them.
[[nodiscard]] log_status status_of_log(const log_driver& log);
void visit_log_metrics(const log_driver& log, const metric_sink& visit);

}  // namespace artillery::replication
