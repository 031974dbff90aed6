#pragma once

#include <string>

#include "command_line/options.hpp"

namespace tool {

struct members_options {
  common_options common;
  bool watch = false;
  bool all = false;
  std::string name;   ///< empty: any
  std::string state;  ///< empty: any
  tag_filter tags;
  stream_options stream;
};

}  // namespace tool
