#pragma once

#include <cstddef>
#include <variant>

#include "artillery/membership/types.hpp"

namespace artillery::membership {

/// Returns the size of an event's payload in bytes, or 0 if it has none. All other parts of events are small.
[[nodiscard]] inline std::size_t payload_size_of(const event& what) noexcept {
  if (const auto* e = std::get_if<user_event>(&what)) return e->payload.size();
  if (const auto* m = std::get_if<message>(&what)) return m->payload.size();
  if (const auto* q = std::get_if<query>(&what)) return q->payload.size();
  return 0;
}

}  // namespace artillery::membership
