#include "net/stream/first_bytes.hpp"

#include "base/codec/cursor.hpp"
#include "base/codec/wire.hpp"
#include "net/stream/frame_decoder.hpp"

namespace artillery::net {

bool starts_with_frame(bytes_view first) noexcept {
  if (first.size() < frame_decoder::length_size + detail::wire_prefix_size) return false;
  detail::reader in{first.subspan(frame_decoder::length_size)};
  detail::wire_prefix prefix;
  const std::error_code error = detail::take_prefix(in, prefix);
  // The fields of a TLS handshake at this place can look like a prefix, but never name a module.
  return error == errc::unsupported_version || (!error && prefix.module != detail::module{});
}

bool starts_with_tls(bytes_view first) noexcept {
  constexpr std::byte alert{0x15};
  constexpr std::byte handshake{0x16};
  constexpr std::byte version{3};
  return first.size() >= 2 && (first[0] == alert || first[0] == handshake) && first[1] == version &&
         !starts_with_frame(first);
}

}  // namespace artillery::net
