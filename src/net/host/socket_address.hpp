#pragma once

#include <sys/socket.h>

#include <asio/ip/tcp.hpp>
#include <asio/ip/udp.hpp>
#include <optional>

#include "artillery/asio_endpoint.hpp"
#include "artillery/endpoint.hpp"

// Conversions between our endpoints and the system's. Those of Asio are public.

namespace artillery::net {

/// An address in the form that system calls use.
struct socket_address {
  sockaddr_storage storage{};
  socklen_t size = 0;

  [[nodiscard]] sockaddr* get() noexcept { return reinterpret_cast<sockaddr*>(&storage); }
  [[nodiscard]] const sockaddr* get() const noexcept { return reinterpret_cast<const sockaddr*>(&storage); }
};

// A socket that is bound to the IPv6 wildcard address also takes IPv4 traffic. The system then writes IPv4 addresses as
// IPv4-mapped IPv6 addresses (::ffff:192.0.2.1). They are used only between the socket and the system: everything else
// gets the IPv4 address, so each peer has one address.

/// Returns true if a socket that is bound to `at` takes IPv4 and IPv6 traffic.
[[nodiscard]] inline bool takes_both_families(const endpoint& at) noexcept {
  return at.is_v6() && at.is_any();
}
/// Returns the IPv4-mapped address of an IPv4 address, and other addresses as they are.
[[nodiscard]] endpoint mapped_to_v6(const endpoint& value) noexcept;

[[nodiscard]] socket_address to_socket_address(const endpoint& value) noexcept;
/// Returns no value for address families other than IPv4 and IPv6.
[[nodiscard]] std::optional<endpoint> from_socket_address(const sockaddr* address) noexcept;

using artillery::from_asio;
using artillery::to_asio;

}  // namespace artillery::net
