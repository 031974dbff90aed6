#pragma once

#include <cstdint>
#include <vector>

#include "artillery/node_id.hpp"

namespace artillery::membership {

/// News that originates at this node. It is sent to `config::group` once, at the end of the current input.
struct group_news {
  std::vector<node_id> claims;
  std::vector<std::uint64_t> events;  ///< places among the kept events

  [[nodiscard]] bool waits() const noexcept { return !claims.empty() || !events.empty(); }
};

}  // namespace artillery::membership
