#pragma once

#include <algorithm>
#include <chrono>

#include "artillery/membership/types.hpp"

namespace artillery::membership {

/// Longest valid `config::tombstone`.
inline constexpr duration tombstone_max = std::chrono::hours{24 * 365};

/// Shortest valid `config::tombstone`. After an absence this long, other members may have forgotten a departure,
/// whatever their settings are.
[[nodiscard]] inline duration long_absence(const config& settings) noexcept {
  return 10 * settings.probe_interval;
}

/// Shortest safe `config::tombstone`: 60 s for `lan()`, 410 s for `wan()`, 20 s for `local()`.
///
/// A tombstone must outlast every list in which its member is still present. A member that has missed the departure
/// learns of it within two push-pulls. If that member is cut off, it needs a suspicion without confirmations (twice as
/// long among 100 members as among 10), perhaps after a pause that was too short to start a verification.
[[nodiscard]] inline duration safe_tombstone_min(const config& settings) noexcept {
  const duration suspicion = settings.probe_interval * settings.suspicion_mult * settings.suspicion_max_mult;
  return std::max({2 * settings.push_pull_interval, 2 * suspicion + long_absence(settings), settings.gossip_to_failed});
}

}  // namespace artillery::membership
