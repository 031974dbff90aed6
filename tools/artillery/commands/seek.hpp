#pragma once

#include <chrono>
#include <string>

#include "artillery/clock.hpp"
#include "network/discovery_options.hpp"

namespace tool {

/// Finds one service.
struct seek_options {
  discovery_options common;
  std::string type;
  artillery::duration timeout = std::chrono::seconds{5};
  bool all_addresses = false;
};

}  // namespace tool
