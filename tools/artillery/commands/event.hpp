#pragma once

#include <optional>
#include <string>

#include "command_line/options.hpp"

namespace tool {

struct event_options {
  common_options common;
  bool listen = false;
  std::string topic;  ///< empty with `listen`: all topics
  std::optional<std::string> payload;
  stream_options stream;
};

}  // namespace tool
