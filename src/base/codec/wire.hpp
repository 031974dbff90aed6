#pragma once

#include <cstdint>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/error.hpp"
#include "base/codec/cursor.hpp"

// The prefix of everything that artillery sends, and the layout of datagrams and streams
// (docs/internals/wire-format.md).
//
//   prefix    magic 0xA7 | wire version | module (3 bits), kind (5 bits) | flags
//   datagram  prefix | key id 1 | cluster tag 4 | CRC-32C 4 | body
//   stream    every frame: length 4 (of what follows) | …; the first frame of either side starts with
//             prefix | key id 1 | cluster tag 4 | oldest version 1 | newest version 1
//
// Key id 0 means "no key". Datagrams of nodes with keys are inside encrypted ones (base/codec/sealed_datagram.hpp).

namespace artillery::detail {

enum class module : std::uint8_t { discovery = 1, membership = 2, replication = 3 };

inline constexpr std::uint8_t wire_magic = 0xA7;
inline constexpr std::uint8_t wire_version = 1;
inline constexpr std::uint8_t wire_version_oldest = 1;
inline constexpr std::size_t wire_prefix_size = 4;
inline constexpr std::size_t datagram_header_size = 13;
inline constexpr std::uint8_t wire_kind_max = 31;

/// Returns the four bytes that distinguish the traffic of one cluster from another's. They prevent accidental mixing.
/// They are not a secret and do not protect against an attacker.
[[nodiscard]] std::uint32_t cluster_tag(std::string_view cluster_name) noexcept;

struct wire_prefix {
  detail::module module{};
  std::uint8_t kind = 0;
  std::uint8_t flags = 0;
};

void put_prefix(writer& out, const wire_prefix& prefix);

/// Reads a prefix. Returns `errc::malformed` if it is not artillery's, or `errc::unsupported_version`.
[[nodiscard]] std::error_code take_prefix(reader& in, wire_prefix& prefix) noexcept;

/// Starts a datagram: clears `out` and writes a header. `seal_datagram` fills in its checksum.
void begin_datagram(std::vector<std::byte>& out, const wire_prefix& prefix, std::uint32_t cluster);
void seal_datagram(std::vector<std::byte>& out) noexcept;

struct opened_datagram {
  std::error_code error;  // if set, the other members are not valid
  wire_prefix prefix;
  bytes_view body;
};

/// Checks prefix, module, cluster and checksum.
[[nodiscard]] opened_datagram open_datagram(bytes_view datagram, detail::module expected,
                                            std::uint32_t cluster) noexcept;

/// Writes the start of a stream's first frame. `newest` is the newest version that this module supports on its streams.
/// It may be above the version of datagrams, since the two sides agree on a version in the handshake.
void put_handshake(writer& out, const wire_prefix& prefix, std::uint32_t cluster, std::uint8_t newest = wire_version);

/// Reads the start of a stream's first frame. On success, `version` is the newest version that both sides support.
/// `newest`: see `put_handshake`.
[[nodiscard]] std::error_code take_handshake(reader& in, detail::module expected, std::uint32_t cluster,
                                             wire_prefix& prefix, std::uint8_t& version,
                                             std::uint8_t newest = wire_version) noexcept;

}  // namespace artillery::detail
