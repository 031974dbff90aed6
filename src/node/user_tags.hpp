#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <system_error>

#include "artillery/node/types.hpp"
#include "node/chain_tags.hpp"
#include "node/root_tags.hpp"

namespace artillery::detail {

/// Both members are empty if the tags are valid.
struct tags_problem {
  std::error_code error;
  std::string text;
};

/// Returns the bytes that are left for the user's tags.
[[nodiscard]] inline std::size_t user_tags_size_max(const node_config& config) noexcept {
  constexpr std::size_t own_tags_size_min = 112;
  const std::size_t room = node_config::tags_size_max(config.expect, config.keys != nullptr);
  if (config.chains.count == 0) return room;
  // The longest possible tags of a root of five with keys would leave nothing. They are usually much shorter, and 0.3
  // ran with all tags that fitted. So such a node accepts these, and reports it if its own tags do not fit.
  if (room < root_tags_size_max) return membership::tags_size_max - own_tags_size_min;
  return std::max(room - root_tags_size_max, zone_tag_size);
}

/// Checks that the user's tags leave the keys and the space that a node with this configuration needs.
[[nodiscard]] inline tags_problem check_user_tags(const membership::tag_map& tags, const node_config& config) {
  const bool has_many = config.chains.count != 0;
  const auto reserved = node_config::reserved_tags(config.keys != nullptr);
  for (const auto& [key, value] : tags) {
    if (std::ranges::count(reserved, key) != 0 || (has_many && is_root_tag(key)))
      return {errc::invalid_argument, "tags: the key \"" + key + "\" is reserved; choose another one"};
  }
  const std::size_t size = membership::size_of(tags);
  const std::size_t most = user_tags_size_max(config);
  if (size <= most) return {};
  return {errc::too_large, "size of all tags is " + std::to_string(size) + "; 0 to " + std::to_string(most) +
                               " are allowed (bytes of keys and values, and two for each tag)"};
}

}  // namespace artillery::detail
