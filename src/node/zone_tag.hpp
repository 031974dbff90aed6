#pragma once

#include <string>

#include "artillery/membership/types.hpp"

namespace artillery::detail {

/// Returns a warning if a tag seems to be meant as `zone=NAME`, but is not that; otherwise an empty text. Such a node
/// would have no zone, or one of its own, and nothing else would show that.
[[nodiscard]] std::string misspelled_zone(const membership::tag_map& tags);

}  // namespace artillery::detail
