#pragma once

#include <cstdint>
#include <string>

namespace artillery::net {

enum class port_kind : std::uint8_t { tcp, udp };

/// Returns the processes that have a socket at a local port, such as `sleep (pid 12, 13)`. Returns an empty string if
/// none is found: only root can see the sockets of other users' processes. It reads /proc, so it may take some
/// milliseconds.
[[nodiscard]] std::string port_holders(port_kind kind, std::uint16_t port);

}  // namespace artillery::net
