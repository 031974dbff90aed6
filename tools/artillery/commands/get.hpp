#pragma once

#include <string>
#include <vector>

#include "artillery/replication/types.hpp"
#include "command_line/options.hpp"

namespace tool {

struct get_options {
  common_options common;
  std::vector<std::string> keys;
  artillery::replication::consistency consistency = artillery::replication::strong;
  std::string route;  ///< for `parse_route`; empty: the agent chooses
  bool raw = false;
  std::string output;
};

}  // namespace tool
