#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <system_error>

#include "artillery/node/types.hpp"
#include "node/root_tags.hpp"

namespace artillery::detail {

/// Both members are empty if the tags are valid.
struct tags_problem {
  std::error_code error;
  std::string text;
};

/// Bytes that a node with many chains always has, for its zone. The longest possible tags of a root of five would leave
/// none. But they are that long only during the bootstrap, with a long IPv6 address and many keys.
inline constexpr std::size_t zone_tag_room = 32;

/// Checks that the user's tags leave the keys and the space that a node with this configuration needs.
[[nodiscard]] inline tags_problem check_user_tags(const membership::tag_map& tags, const node_config& config) {
  const bool has_many = config.chains.count != 0;
  const auto reserved = node_config::reserved_tags(config.keys != nullptr);
  for (const auto& [key, value] : tags) {
    if (std::ranges::count(reserved, key) != 0 || (has_many && is_root_tag(key)))
      return {errc::invalid_argument, "tags: the key \"" + key + "\" is reserved; choose another one"};
  }
  const std::size_t size = membership::size_of(tags);
  const std::size_t room = node_config::tags_size_max(config.expect, config.keys != nullptr);
  const std::size_t most = has_many ? std::max(room, root_tags_size_max + zone_tag_room) - root_tags_size_max : room;
  if (size <= most) return {};
  return {errc::too_large, "size of all tags is " + std::to_string(size) + "; 0 to " + std::to_string(most) +
                               " are allowed (bytes of keys and values, and two for each tag)"};
}

}  // namespace artillery::detail
