#pragma once

#include <algorithm>
#include <chrono>

#include "artillery/clock.hpp"

namespace artillery::admin::control {

/// The times on which `artillery lock` and the agent agree, for a lock's time to live.
struct lock_times {
  explicit lock_times(artillery::duration time_to_live) noexcept
      : grace{std::min<artillery::duration>(time_to_live / 6, std::chrono::seconds{2})},
        margin{std::min<artillery::duration>(time_to_live / 20, std::chrono::milliseconds{250})} {}

  artillery::duration grace;   ///< from SIGTERM to SIGKILL
  artillery::duration margin;  ///< from SIGKILL to the earliest expiry; also between two messages of the agent
};

}  // namespace artillery::admin::control
