#pragma once

#include "artillery/logging.hpp"
#include "command_line/options.hpp"

namespace tool {

/// Prints the agent's log messages.
struct monitor_options {
  common_options common;
  artillery::log_level level = artillery::log_level::info;
  stream_options stream;
};

}  // namespace tool
