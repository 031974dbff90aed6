#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>

#include "artillery/membership/types.hpp"
#include "base/codec/sealed_datagram.hpp"

namespace artillery::membership {

/// Returns the number of bytes that encryption adds to each datagram.
[[nodiscard]] inline std::size_t encryption_overhead(const config& config) noexcept {
  return config.keys == nullptr ? 0 : detail::sealed_overhead;
}

/// Returns the maximum size of a datagram before it is encrypted. Each member's facts must fit.
[[nodiscard]] inline std::size_t datagram_room(const config& config) noexcept {
  if (config.keys == nullptr) return config.datagram_max;
  return std::max(datagram_size_least, config.datagram_max - detail::sealed_overhead);
}

/// Returns the configuration of a core, which sees its datagrams before they are encrypted.
[[nodiscard]] inline config with_room_for_encryption(config settings) {
  settings.datagram_max = datagram_room(settings);
  settings.keys.reset();
  return settings;
}

}  // namespace artillery::membership
