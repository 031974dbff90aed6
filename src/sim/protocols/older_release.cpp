#include "sim/protocols/older_release.hpp"

#include <algorithm>
#include <cstring>

#include "base/codec/wire.hpp"
#include "replication/views/checkpoint.hpp"
#include "replication/wire/message.hpp"

namespace artillery::sim {

using namespace replication;

namespace {

/// Position of the newest version in a handshake. Before it are the prefix, a key id, the cluster's tag and the oldest
/// version.
constexpr std::size_t newest_version_at = detail::wire_prefix_size + 6;

bool is_handshake(bytes_view message) noexcept {
  constexpr auto of_module = static_cast<std::uint8_t>(detail::module::replication) << 5U;
  if (message.size() <= newest_version_at || message[0] != std::byte{detail::wire_magic}) return false;
  const auto kind = std::to_integer<std::uint8_t>(message[2]);
  return kind == (of_module | static_cast<std::uint8_t>(frame_kind::hello)) ||
         kind == (of_module | static_cast<std::uint8_t>(frame_kind::welcome));
}

bytes changed_at(const bytes& message, std::size_t offset, std::size_t count, std::byte to) {
  bytes_buffer changed{message.size()};
  std::memcpy(changed.data(), message.data(), message.size());
  std::fill_n(changed.data() + offset, count, to);
  return std::move(changed).freeze(message.size());
}

}  // namespace

bytes as_older_release(const bytes& message) {
  if (is_handshake(message.view())) return changed_at(message, newest_version_at, 1, std::byte{1});
  const auto header = decode_header(message);
  if (!header || header->kind != frame_kind::position) return message;
  // Its last field says how much is on the learner's disk: nothing.
  constexpr std::size_t field = sizeof(std::uint64_t);
  return changed_at(message, message.size() - field, field, std::byte{0});
}

bool older_release_refuses(const bytes& message, std::size_t value_size_max) {
  const auto header = decode_header(message);
  if (!header) return false;
  if (header->kind == frame_kind::append) return !decode_append(message, value_size_max);
  return header->kind == frame_kind::checkpoint && !decode_checkpoint(message, value_size_max);
}

bool is_settings(bytes_view message) noexcept {
  const auto header = decode_header(message);
  return header && header->kind == frame_kind::settings;
}

}  // namespace artillery::sim
