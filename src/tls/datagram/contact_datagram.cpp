#include "tls/datagram/contact_datagram.hpp"

#include <openssl/crypto.h>

#include <algorithm>
#include <span>

#include "base/codec/cursor.hpp"

namespace artillery::tls {
namespace {

constexpr std::size_t tagged_size = contact_size - detail::sealed_tag_size;
constexpr std::size_t start_id_size = 4;

secret tag_of(bytes_view datagram, std::uint8_t key, const purpose_keys& keys) {
  return keys.derive_from(key, "contact", datagram.first(tagged_size));
}

}  // namespace

start_id new_start_id(const random_source& random) {
  std::uint32_t id = 0;
  while (id == 0) random(std::as_writable_bytes(std::span{&id, 1}));
  return id;
}

start_id start_of(const detail::sealed_header::salt_type& salt) noexcept {
  return detail::reader{salt}.take<std::uint32_t>();
}

detail::sealed_header::salt_type new_salt(start_id own, const random_source& random) {
  detail::sealed_header::salt_type salt{};
  for (std::size_t i = 0; i < start_id_size; ++i) salt[i] = static_cast<std::byte>(own >> (8 * i));
  random(std::span{salt}.subspan(start_id_size));
  return salt;
}

std::array<std::byte, contact_size> write_contact(const detail::sealed_header& header, const cookie_token& token,
                                                  const purpose_keys& keys) {
  std::array<std::byte, contact_size> datagram{};
  put_sealed_header(std::span{datagram}.first<detail::sealed_header_size>(), header);
  std::copy(token.begin(), token.end(), datagram.begin() + detail::sealed_header_size);
  const secret tag = tag_of(datagram, header.key, keys);
  std::copy_n(tag.begin(), detail::sealed_tag_size, datagram.begin() + tagged_size);
  return datagram;
}

std::optional<cookie_token> read_contact(const detail::sealed_header& header, bytes_view datagram,
                                         const purpose_keys& keys) {
  if (datagram.size() != contact_size) return std::nullopt;
  const secret tag = tag_of(datagram, header.key, keys);
  if (CRYPTO_memcmp(tag.data(), datagram.data() + tagged_size, detail::sealed_tag_size) != 0) return std::nullopt;
  cookie_token token{};
  std::copy_n(datagram.begin() + detail::sealed_header_size, token.size(), token.begin());
  return token;
}

secret session_key(const purpose_keys& keys, std::uint8_t key, const detail::sealed_header::salt_type& salt,
                   const cookie_token& token, start_id issuer) {
  std::array<std::byte, sizeof(salt) + sizeof(token) + sizeof(issuer)> all{};
  auto end = std::copy(token.begin(), token.end(), std::copy(salt.begin(), salt.end(), all.begin()));
  for (std::size_t i = 0; i < sizeof(issuer); ++i) *end++ = static_cast<std::byte>(issuer >> (8 * i));
  return keys.derive_from(key, "session", all);
}

}  // namespace artillery::tls
