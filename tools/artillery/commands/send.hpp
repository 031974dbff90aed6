#pragma once

#include <optional>
#include <string>

#include "command_line/options.hpp"

namespace tool {

/// A message to one member.
struct send_options {
  common_options common;
  std::string member;  ///< a name, an id, or the start of an id
  std::string topic;
  std::optional<std::string> payload;
  bool best_effort = false;
};

}  // namespace tool
