#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "artillery/discovery/types.hpp"
#include "artillery/endpoint.hpp"
#include "network/providers.hpp"
#include "output/format.hpp"

namespace tool {

/// How a command that needs no agent finds services.
struct discovery_options {
  std::string cluster = "default";
  std::uint16_t port = artillery::discovery::config::default_port;
  std::vector<std::string> interfaces;     ///< empty: all
  std::vector<provider_choice> providers;  ///< empty: the network links
  std::vector<artillery::endpoint> remote_links;
  std::string key_file;  ///< empty: nothing is encrypted
  output_format format = output_format::table;
};

}  // namespace tool
