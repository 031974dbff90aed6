#pragma once

#include <cstdint>
#include <string_view>

#include "artillery/clock.hpp"
#include "artillery/detail/enum_names.hpp"

namespace artillery::replication {

/// Why the holder of a lock must stop its work, and by when.
struct lock_loss {
  /// How the lock is lost.
  enum class reason : std::uint8_t {
    not_renewed = 0,    ///< the session could not be renewed, and only the grace is left
    session_ended = 1,  ///< the session was closed or has expired
    object_changed = 2  ///< the object was erased or written, or the chain continues from data without it
  };

  reason why = reason::not_renewed;  ///< determines whether any time is left
  /// Another session may hold the lock from this time on. It lies in the future only with `reason::not_renewed`.
  time_point stop_by{};
};

/// Returns the name of an enumerator.
template <class = void>
[[nodiscard]] constexpr std::string_view to_string(detail::enumerator_of<lock_loss::reason> value) noexcept {
  return value.name;
}

}  // namespace artillery::replication
