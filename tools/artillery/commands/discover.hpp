#pragma once

#include <string>
#include <vector>

#include "command_line/options.hpp"
#include "network/discovery_options.hpp"

namespace tool {

/// Lists services, and shows changes.
struct discover_options {
  discovery_options common;
  std::vector<std::string> types;  ///< empty: all
  bool once = false;               ///< only those that are found within `stream.timeout`
  stream_options stream;
};

}  // namespace tool
