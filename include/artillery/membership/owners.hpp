#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/membership/types.hpp"

namespace artillery::membership {

/// Selects and weights the members that may own a key. Use the same options at every node.
struct owner_options {
  /// Only members with all of these tags own keys.
  tag_map tags{};
  /// Name of the tag that holds a member's weight: decimal digits for a number from 0 to 4,294,967,295. A member is the
  /// first owner of a share of the keys that is proportional to its weight. With weight 0, it owns nothing. A missing
  /// or invalid weight counts as 1. If the name is empty, all weights are 1.
  std::string weight_tag = "weight";
  /// Name of the tag that holds a member's zone. A zone gets a second owner of a key only when all zones have one, and
  /// so on. Members without the tag form one zone. If the name is empty, zones are ignored.
  std::string zone_tag = "zone";
};

/// Version of `owner_options` for calls in which the options are written in braces.
struct lent_owner_options {
  /// @{
  /// See the member of `owner_options` with this name.
  detail::lent<tag_map> tags{};
  std::string_view weight_tag = "weight";
  std::string_view zone_tag = "zone";
  /// @}

  /// Returns the same values in a struct that owns its memory.
  [[nodiscard]] owner_options copy() const { return {tags.copy(), std::string{weight_tag}, std::string{zone_tag}}; }
};

/// Returns the first `count` owners of `key` among the alive and suspect `members`, by weighted rendezvous hashing.
/// Returns fewer if fewer members match, and none if none matches. A larger `count` only appends owners.
///
/// The result does not depend on the order of `members`, the platform or the release: docs/reference/owners.md defines
/// it. Nodes with different lists may get different owners, so ownership does not replace a lock.
///
/// The time is proportional to the number of members times the number of owners.
[[nodiscard]] std::vector<member> owners_of(std::span<const member> members, std::string_view key, std::size_t count,
                                            const owner_options& options);
/// Overload with default options. In a `co_await` expression, g++ 12 destroys options twice if they are a default
/// argument or written in braces: pass a variable there.
[[nodiscard]] inline std::vector<member> owners_of(std::span<const member> members, std::string_view key,
                                                   std::size_t count = 1) {
  return owners_of(members, key, count, {});
}

}  // namespace artillery::membership
