#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "artillery/clock.hpp"
#include "command_line/options.hpp"

namespace tool {

/// Holds a lock until the command is interrupted, or `program` has ended.
struct lock_options {
  common_options common;
  std::string key;
  std::string value;
  artillery::duration time_to_live = std::chrono::seconds{10};
  std::optional<artillery::duration> wait;  ///< not set: no limit
  std::vector<std::string> program;         ///< empty: none
};

}  // namespace tool
