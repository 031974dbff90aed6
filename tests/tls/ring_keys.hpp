#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "artillery/tls.hpp"
#include "tls/keys/key_ring.hpp"

namespace artillery::tls {

/// A key that is made of one repeated byte.
inline cluster_key key_of(unsigned char filled_with) {
  secret value{};
  value.fill(std::byte{filled_with});
  return cluster_key{value};
}

/// Another key with the same id.
inline cluster_key twin_of(const cluster_key& key) {
  secret value = key.value();
  for (unsigned first = 0;; ++first) {
    value[0] = static_cast<std::byte>(first);
    value[1] = static_cast<std::byte>(first >> 8U);
    const cluster_key other{value};
    if (other.id() == key.id() && other.value() != key.value()) return other;
  }
}

inline std::shared_ptr<key_ring> ring_of(unsigned char filled_with) {
  return std::make_shared<key_ring>(key_of(filled_with));
}

/// The same key, as users pass it to modules.
inline std::shared_ptr<cluster_keys> keys_of(unsigned char filled_with) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text;
  for (std::size_t i = 0; i < secret_size; ++i) {
    text += digits[filled_with / 16];
    text += digits[filled_with % 16];
  }
  return make_keys(text);
}

}  // namespace artillery::tls
