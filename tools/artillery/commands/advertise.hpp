#pragma once

#include "artillery/endpoint.hpp"
#include "command_line/options.hpp"

namespace tool {

/// Changes the address that the agent advertises.
struct advertise_options {
  common_options common;
  artillery::endpoint address;  ///< not set: the agent chooses it
};

}  // namespace tool
