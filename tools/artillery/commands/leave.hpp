#pragma once

#include <string>

#include "command_line/options.hpp"

namespace tool {

struct leave_options {
  common_options common;
  std::string reason;
  bool force = false;    ///< at once, even with the last complete copy of the data
  bool restart = false;  ///< see `artillery::leave_options::restart`
};

}  // namespace tool
