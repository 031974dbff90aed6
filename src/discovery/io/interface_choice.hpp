#pragma once

#include <string>
#include <vector>

#include "net/host/interfaces.hpp"

namespace artillery::discovery {

/// Returns the interfaces of `all` that `wanted` selects: see `config::interfaces`.
[[nodiscard]] std::vector<net::network_interface> selected_interfaces(std::vector<net::network_interface> all,
                                                                      const std::vector<std::string>& wanted);

}  // namespace artillery::discovery
