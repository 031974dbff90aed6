#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "artillery/bytes.hpp"

// What a connection begins with. A node with keys and one without cannot talk, but both can say why.

namespace artillery::net {

/// Whether these bytes start a frame of artillery that is not encrypted.
[[nodiscard]] bool starts_with_frame(bytes_view first) noexcept;
/// Whether these bytes start a handshake or an alert of TLS.
[[nodiscard]] bool starts_with_tls(bytes_view first) noexcept;

/// Why a connection is refused, by the numbers of TLS (RFC 8446, section 6).
enum class tls_alert : std::uint8_t {
  unexpected_message = 10,    ///< this node has no keys
  access_denied = 49,         ///< this node belongs to another cluster
  unrecognized_name = 112,    ///< the connection leads back to its sender
  unknown_psk_identity = 115  ///< this node does not have the key
};

/// Returns an alert that is not encrypted, for use before the handshake.
[[nodiscard]] constexpr std::array<std::byte, 7> plain_alert(tls_alert why) noexcept {
  constexpr std::byte record{0x15};
  constexpr std::byte version{3};
  constexpr std::byte length{2};
  constexpr std::byte fatal{2};
  return {record, version, version, std::byte{0}, length, fatal, static_cast<std::byte>(why)};
}

}  // namespace artillery::net
