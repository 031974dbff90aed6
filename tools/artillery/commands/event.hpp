#pragma once

#include <map>
#include <optional>
#include <string>

#include "command_line/options.hpp"

namespace tool {

struct event_options {
  common_options common;
  bool listen = false;
  std::string topic;  ///< empty with `listen`: all topics
  std::optional<std::string> payload;
  std::map<std::string, std::string> tags;  ///< of the receivers; empty: all members
  stream_options stream;
};

}  // namespace tool
