#pragma once

#include <cstdint>
#include <string>

#include "support/file_descriptor.hpp"

/// Resources of the system for one run.
namespace demo {

/// Blocks SIGINT, SIGTERM and SIGHUP. Returns a descriptor that becomes readable when one of them arrives.
[[nodiscard]] support::file_descriptor interrupts();

/// Finds a free UDP port outside the range that the system assigns. Another run may use the same port: discovery shares
/// it, and each run has its own cluster name.
[[nodiscard]] std::uint16_t free_discovery_port();

/// Path of the command that was built with this program: ../artillery/artillery.
[[nodiscard]] std::string command_beside_us();

}  // namespace demo
