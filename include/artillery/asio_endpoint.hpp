#pragma once

#include <algorithm>
#include <array>
#include <asio/ip/address.hpp>
#include <cstdint>

#include "artillery/endpoint.hpp"

/// @file
/// Conversions between `endpoint` and the endpoints of Asio:
///
///     socket.async_connect(artillery::to_asio<asio::ip::tcp::endpoint>(printer.endpoints.front()), …);
///     printer.endpoints = {artillery::from_asio(acceptor.local_endpoint())};

namespace artillery {

/// Returns `value` as an endpoint of Asio, such as `asio::ip::tcp::endpoint` or `asio::ip::udp::endpoint`.
template <class AsioEndpoint>
[[nodiscard]] AsioEndpoint to_asio(const endpoint& value) {
  if (value.is_v6()) return {asio::ip::address_v6{value.address(), value.scope()}, value.port()};
  std::array<unsigned char, 4> bytes{};
  std::copy_n(value.address().begin(), bytes.size(), bytes.begin());
  return {asio::ip::address_v4{bytes}, value.port()};
}

/// Returns an endpoint of Asio as an `endpoint`. An IPv4-mapped IPv6 address (`::ffff:192.0.2.1`), which a socket at
/// `::` has for peers with IPv4, becomes the IPv4 address.
template <class AsioEndpoint>
[[nodiscard]] endpoint from_asio(const AsioEndpoint& value) {
  if (value.address().is_v6()) {
    const auto address = value.address().to_v6();
    if (address.is_v4_mapped())
      return endpoint::v4(asio::ip::make_address_v4(asio::ip::v4_mapped, address).to_bytes(), value.port());
    return endpoint::v6(address.to_bytes(), value.port(), static_cast<std::uint32_t>(address.scope_id()));
  }
  return endpoint::v4(value.address().to_v4().to_bytes(), value.port());
}

}  // namespace artillery
