#pragma once

#include <string>
#include <vector>

#include "artillery/discovery/types.hpp"
#include "network/discovery_options.hpp"

namespace tool {

/// Announces a service until the command is interrupted, or `command` has ended.
struct announce_options {
  discovery_options common;
  artillery::discovery::service what;
  std::vector<std::string> command;  ///< empty: none
};

}  // namespace tool
