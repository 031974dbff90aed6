#include "base/codec/sealed_datagram.hpp"

#include <algorithm>

#include "base/codec/cursor.hpp"
#include "base/codec/wire.hpp"

namespace artillery::detail {
namespace {

constexpr std::size_t start_size = 4;
constexpr std::size_t fresh_at = 12;
constexpr std::size_t counter_at = 20;

std::array<std::byte, start_size> start_of(sealed_kind kind, std::uint8_t key) noexcept {
  const unsigned version_and_kind = (sealed_version << 4U) | static_cast<unsigned>(kind);
  return {std::byte{sealed_magic}, static_cast<std::byte>(version_and_kind), std::byte{key}, std::byte{0}};
}

}  // namespace

void put_sealed_header(std::span<std::byte, sealed_header_size> into, const sealed_header& header) noexcept {
  const auto start = start_of(header.kind, header.key);
  std::copy(header.salt.begin(), header.salt.end(), std::copy(start.begin(), start.end(), into.begin()));
  for (std::size_t i = 0; i < 8; ++i) {
    into[fresh_at + i] = static_cast<std::byte>(header.fresh >> (8 * i));
    into[counter_at + i] = static_cast<std::byte>(header.counter >> (8 * i));
  }
}

std::optional<sealed_header> take_sealed_header(bytes_view datagram) noexcept {
  reader in{datagram};
  const auto magic = in.take<std::uint8_t>();
  const auto version_and_kind = in.take<std::uint8_t>();
  sealed_header header;
  header.key = in.take<std::uint8_t>();
  const auto zero = in.take<std::uint8_t>();
  header.kind = static_cast<sealed_kind>(version_and_kind & 0x0fU);
  const bool is_ours = magic == sealed_magic && version_and_kind >> 4U == sealed_version && zero == 0;
  if (in.failed() || !is_ours || header.kind < sealed_kind::message || header.kind > sealed_kind::other_key)
    return std::nullopt;
  if (header.kind == sealed_kind::other_key) return in.complete() ? std::optional{header} : std::nullopt;
  const bytes_view salt = in.take_raw(header.salt.size());
  header.fresh = in.take<std::uint64_t>();
  header.counter = in.take<std::uint64_t>();
  if (in.left() < sealed_tag_size) return std::nullopt;
  std::copy(salt.begin(), salt.end(), header.salt.begin());
  return header;
}

std::array<std::byte, start_size> other_key_notice(std::uint8_t own_key) noexcept {
  return start_of(sealed_kind::other_key, own_key);
}

bool is_unsealed(bytes_view datagram) noexcept {
  reader in{datagram};
  wire_prefix prefix;
  return datagram.size() >= datagram_header_size && !take_prefix(in, prefix);
}

}  // namespace artillery::detail
