#pragma once

#include "command_line/options.hpp"

namespace tool {

/// The live table of members.
struct watch_options {
  common_options common;
  stream_options stream;
};

}  // namespace tool
