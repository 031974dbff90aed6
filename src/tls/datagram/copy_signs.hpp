#pragma once

#include <chrono>
#include <cstdint>
#include <utility>

#include "artillery/clock.hpp"
#include "net/datagram/datagram_guard.hpp"
#include "tls/datagram/forks.hpp"

namespace artillery::tls {

/// Notices signs that this process may be a copy, which must not go on with the salts and secrets of the original: it
/// was forked, or the time of day was set, as in a copied machine. The first call returns true.
class copy_signs {
public:
  [[nodiscard]] bool appear(net::guard_time at) {
    const duration ahead = at.since_1970 - at.now.time_since_epoch();
    const bool has_jumped = std::chrono::abs(ahead - std::exchange(ahead_, ahead)) > jump_min;
    const std::uint32_t now_forked = fork_count();
    return std::exchange(forks_, now_forked) != now_forked || has_jumped;
  }

private:
  static constexpr duration jump_min = std::chrono::seconds{1};

  duration ahead_{};  // of the time of day
  std::uint32_t forks_ = 0;
};

}  // namespace artillery::tls
