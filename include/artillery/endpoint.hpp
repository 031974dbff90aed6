#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace artillery {

/// Address of a socket: an IPv4 or IPv6 address and a port. An endpoint cannot hold a host name: resolve the name
/// first.
///
/// A default-constructed endpoint is 0.0.0.0:0, which means "no endpoint".
class endpoint {
public:
  constexpr endpoint() noexcept = default;

  /// @{
  /// Returns an IPv4 endpoint. The bytes are in the order of the text: `v4(192, 0, 2, 1, 7000)` is 192.0.2.1:7000.
  [[nodiscard]] static constexpr endpoint v4(std::uint8_t a, std::uint8_t b, std::uint8_t c, std::uint8_t d,
                                             std::uint16_t port) noexcept {
    endpoint result;
    result.address_[0] = a;
    result.address_[1] = b;
    result.address_[2] = c;
    result.address_[3] = d;
    result.port_ = port;
    return result;
  }
  [[nodiscard]] static constexpr endpoint v4(std::array<std::uint8_t, 4> address, std::uint16_t port) noexcept {
    return v4(address[0], address[1], address[2], address[3], port);
  }
  /// @}
  /// `scope` is the interface index of a link-local address. For any other address, `scope` is 0.
  [[nodiscard]] static constexpr endpoint v6(std::array<std::uint8_t, 16> address, std::uint16_t port,
                                             std::uint32_t scope = 0) noexcept {
    endpoint result;
    result.address_ = address;
    result.port_ = port;
    result.scope_ = scope;
    result.is_v6_ = true;
    return result;
  }

  /// Returns false for IPv4.
  [[nodiscard]] constexpr bool is_v6() const noexcept { return is_v6_; }
  /// Returns the port in host byte order.
  [[nodiscard]] constexpr std::uint16_t port() const noexcept { return port_; }
  /// Returns the interface index of a link-local IPv6 address, and otherwise 0.
  [[nodiscard]] constexpr std::uint32_t scope() const noexcept { return scope_; }
  /// Returns the address as sixteen bytes in network byte order. An IPv4 address uses only the first four bytes.
  [[nodiscard]] constexpr const std::array<std::uint8_t, 16>& address() const noexcept { return address_; }

  /// Returns the same address with another port.
  [[nodiscard]] constexpr endpoint with_port(std::uint16_t port) const noexcept {
    endpoint result = *this;
    result.port_ = port;
    return result;
  }
  /// Returns the address without the interface of a link-local address. In this form it means the same on every machine
  /// of a link.
  [[nodiscard]] constexpr endpoint without_scope() const noexcept {
    endpoint result = *this;
    result.scope_ = 0;
    return result;
  }
  /// Returns true if the port is 0, which means that the endpoint is not set.
  [[nodiscard]] constexpr bool is_none() const noexcept { return port_ == 0; }
  /// Deprecated name of `is_none`.
  [[nodiscard]] constexpr bool none() const noexcept { return is_none(); }
  /// Returns true for the wildcard addresses 0.0.0.0 and `::`.
  [[nodiscard]] bool is_any() const noexcept;
  /// Returns true for loopback addresses: 127.0.0.0/8 and ::1.
  [[nodiscard]] bool is_loopback() const noexcept;
  /// Returns true for multicast addresses: 224.0.0.0/4 and ff00::/8.
  [[nodiscard]] bool is_multicast() const noexcept;
  /// Returns true for the addresses that routers never forward: 169.254.0.0/16 and fe80::/10.
  [[nodiscard]] bool is_link_local() const noexcept;

  friend constexpr bool operator==(const endpoint&, const endpoint&) noexcept = default;
  friend constexpr std::strong_ordering operator<=>(const endpoint&, const endpoint&) noexcept = default;

private:
  std::array<std::uint8_t, 16> address_{};
  std::uint32_t scope_ = 0;
  std::uint16_t port_ = 0;
  bool is_v6_ = false;
};

/// Returns the endpoint as text, for example `192.0.2.1:7000`, `[2001:db8::1]:7000` or `[fe80::1%3]:7000`.
[[nodiscard]] std::string to_string(const endpoint& value);

/// Parses an endpoint in the format that `to_string` returns. Returns `std::nullopt` for any other text, including host
/// names.
[[nodiscard]] std::optional<endpoint> parse_endpoint(std::string_view text);

}  // namespace artillery
