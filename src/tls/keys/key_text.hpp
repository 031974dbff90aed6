#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "tls/keys/key_ring.hpp"

namespace artillery::tls {

/// The contents of a key file.
struct key_list {
  std::vector<cluster_key> keys;  ///< not empty; the one in use comes first
  std::uint32_t choice = 0;       ///< `key_choice::number` of the one in use
};

/// Reads what `to_text` writes, and what people make of it: other encodings, line ends and comments. `name` is for
/// errors, such as "the key file shop.key". Throws `key_error`.
[[nodiscard]] key_list parse_keys(std::string_view text, const std::string& name);

/// Writes each key in base64 on a line of its own, and after the first key the number of its choice.
[[nodiscard]] std::string to_text(const key_list& list);

}  // namespace artillery::tls
