#pragma once

#include "config/agent_options.hpp"
#include "exit_code.hpp"

namespace tool {

/// Runs a node until SIGINT, SIGTERM or a `leave` request. Serves the control socket and prints events.
[[nodiscard]] exit_code run(const agent_options& options);

/// Checks a configuration file as an agent does when it starts.
[[nodiscard]] exit_code run(const config_check_options& options);

}  // namespace tool
