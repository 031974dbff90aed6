#pragma once

#include <optional>
#include <string>

#include "artillery/endpoint.hpp"

namespace artillery::discovery {

/// Parses an entry of `config::interfaces` that is a numeric address. The result has the port 0.
[[nodiscard]] inline std::optional<endpoint> parse_interface_address(const std::string& text) {
  auto at = parse_endpoint(text + ":1");
  if (!at) at = parse_endpoint('[' + text + "]:1");
  return at ? std::optional{at->with_port(0)} : std::nullopt;
}

}  // namespace artillery::discovery
