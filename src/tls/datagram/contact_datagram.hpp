#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "artillery/bytes.hpp"
#include "base/codec/sealed_datagram.hpp"
#include "tls/datagram/datagram_guard.hpp"
#include "tls/keys/purpose_keys.hpp"

namespace artillery::tls {

/// Proves that its holder has received it: the node that issued it computes it again from the holder's address and
/// salt.
using cookie_token = std::array<std::byte, 16>;

/// Identifies one start of a node among its peers: a random number of 32 bits. 0: none. Every salt that the node
/// chooses begins with it, and every cookie that it issues has it in place of the fresh bits.
using start_id = std::uint64_t;
[[nodiscard]] start_id new_start_id(const random_source& random);
/// Returns who has chosen a salt.
[[nodiscard]] start_id start_of(const detail::sealed_header::salt_type& salt) noexcept;
/// Chooses a salt.
[[nodiscard]] detail::sealed_header::salt_type new_salt(start_id own, const random_source& random);

/// Size of a hello, and of the cookie that answers it.
inline constexpr std::size_t contact_size = detail::sealed_header_size + sizeof(cookie_token) + detail::sealed_tag_size;

/// Writes a hello (with an empty token) or a cookie. They are authenticated, but not encrypted.
[[nodiscard]] std::array<std::byte, contact_size> write_contact(const detail::sealed_header& header,
                                                                const cookie_token& token, const purpose_keys& keys);
/// Returns the token, or nothing if the datagram is not authentic. `keys` must have its key.
[[nodiscard]] std::optional<cookie_token> read_contact(const detail::sealed_header& header, bytes_view datagram,
                                                       const purpose_keys& keys);

/// Returns the key for datagrams with this salt to the node `issuer`, which issued this token.
[[nodiscard]] secret session_key(const purpose_keys& keys, std::uint8_t key,
                                 const detail::sealed_header::salt_type& salt, const cookie_token& token,
                                 start_id issuer);

}  // namespace artillery::tls
