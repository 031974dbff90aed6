#pragma once

#include "command_line/options.hpp"

namespace tool {

/// Which members answer a query of the agent.
struct reachability_options {
  common_options common;
};

}  // namespace tool
