#pragma once

#include "base/codec/wire.hpp"
#include "fuzz/target.hpp"

namespace fuzz {

inline constexpr std::uint32_t cluster = 0x04030201;

/// Returns the datagram with a valid start and checksum, so that changed datagrams reach the decoder of the body. Kind,
/// flags and body stay as they are.
[[nodiscard]] inline input with_valid_start(bytes_view datagram, artillery::detail::module of,
                                            std::uint32_t cluster_tag = cluster) {
  using namespace artillery::detail;
  if (datagram.size() < datagram_header_size) return copy_of(datagram);
  const auto kind = static_cast<std::uint8_t>(std::to_integer<unsigned>(datagram[2]) & wire_kind_max);
  input valid;
  begin_datagram(valid, {of, kind, std::to_integer<std::uint8_t>(datagram[3])}, cluster_tag);
  const bytes_view body = datagram.subspan(datagram_header_size);
  valid.insert(valid.end(), body.begin(), body.end());
  seal_datagram(valid);
  return valid;
}

}  // namespace fuzz
