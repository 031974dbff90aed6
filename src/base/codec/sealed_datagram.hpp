#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "artillery/bytes.hpp"

// The header of encrypted datagrams (docs/internals/wire-format.md). Nodes without keys read it, too, to recognise
// them.

namespace artillery::detail {

inline constexpr std::uint8_t sealed_magic = 0xA8;
inline constexpr std::uint8_t sealed_version = 1;
inline constexpr std::size_t sealed_header_size = 28;
inline constexpr std::size_t sealed_tag_size = 16;
/// Number of bytes by which encryption enlarges a datagram.
inline constexpr std::size_t sealed_overhead = sealed_header_size + sealed_tag_size;

enum class sealed_kind : std::uint8_t {
  message = 1,    ///< to one peer, which has answered a hello
  hello = 2,      ///< asks a peer for a cookie
  cookie = 3,     ///< the answer to a hello, or to a message that the peer cannot open
  to_group = 4,   ///< to everybody who receives it
  other_key = 5,  ///< four bytes: the sender has another key, or none, so it cannot read what arrived
};

struct sealed_header {
  using salt_type = std::array<std::byte, 8>;

  sealed_kind kind{};
  std::uint8_t key = 0;  ///< id of the key; 0: none
  salt_type salt{};      ///< random bytes of the one who chose them
  std::uint64_t counter = 0;
  std::uint64_t fresh = 0;  ///< random bits of the nonce, which copies of a running node do not have in common
};

void put_sealed_header(std::span<std::byte, sealed_header_size> into, const sealed_header& header) noexcept;
/// Returns nothing unless the datagram is an encrypted one of artillery. Of `other_key`, only the key is set.
[[nodiscard]] std::optional<sealed_header> take_sealed_header(bytes_view datagram) noexcept;

/// Returns the datagram `other_key`.
[[nodiscard]] std::array<std::byte, 4> other_key_notice(std::uint8_t own_key) noexcept;

/// Returns true if artillery sent this datagram without encryption.
[[nodiscard]] bool is_unsealed(bytes_view datagram) noexcept;

}  // namespace artillery::detail
