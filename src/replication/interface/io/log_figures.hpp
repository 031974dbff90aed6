#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <system_error>

#include "artillery/metrics.hpp"
#include "artillery/replication/log_types.hpp"

namespace artillery::replication {

class log_driver;

// Like the members of `replicated_log`, for a node, which does not have that handle. Any thread may call them.
[[nodiscard]] log_status status_of_log(const log_driver& log);
void visit_log_metrics(const log_driver& log, const metric_sink& visit);

/// These run on the log's executor.
using entry_handler = std::function<void(std::error_code, bytes)>;
using skip_handler = std::function<void(std::error_code, std::string)>;
void read_log_entry(log_driver& log, std::uint64_t index, entry_handler done);
void skip_log_entry(log_driver& log, std::uint64_t index, duration timeout, skip_handler done);

}  // namespace artillery::replication
