#pragma once

#include <algorithm>
#include <cstdint>

#include "artillery/clock.hpp"
#include "base/state_hash.hpp"
#include "membership/mutant.hpp"

namespace artillery::membership {

/// Longest slow-down of gossip when news exceeds the byte limit: 2^4 times the normal interval.
inline constexpr std::uint32_t slow_steps_max = 4;

/// Token bucket of bytes: allows at most `per_second` bytes in any second. Probes and their answers are always sent.
/// Their bytes are counted, too, and leave less room for news. User events leave the last quarter of the bucket to
/// claims.
class byte_budget {
public:
  explicit byte_budget(std::uint64_t per_second)
      : burst_{static_cast<std::int64_t>(per_second / burst_share)},
        per_second_{static_cast<std::int64_t>(per_second) - burst_},
        level_{burst_} {}

  void refill(time_point now) noexcept {
    level_ = level_at(now);
    filled_at_ = std::max(filled_at_, now);
  }
  void spend(std::size_t bytes) noexcept { level_ = std::max(level_ - static_cast<std::int64_t>(bytes), -burst_); }
  /// True if a datagram of this size may carry claims now.
  [[nodiscard]] bool allows_claims(std::size_t bytes) const noexcept {
    return level_ >= static_cast<std::int64_t>(bytes) || mutant(mutation::no_byte_limit);
  }
  [[nodiscard]] bool allows_events(std::size_t bytes) const noexcept {
    return level_ >= static_cast<std::int64_t>(bytes) + burst_ / claims_share || mutant(mutation::no_byte_limit);
  }
  /// Hashes the level in coarse steps, since a few bytes more or less do not change the behaviour.
  void hash(detail::state_hash& into, time_point now) const {
    into.add((burst_ - level_at(now)) / std::max<std::int64_t>(burst_ / 16, 1));
  }

private:
  static constexpr std::uint64_t burst_share = 8;
  static constexpr std::int64_t claims_share = 4;
  static constexpr std::int64_t one_second = 1'000'000;

  [[nodiscard]] std::int64_t level_at(time_point now) const noexcept {
    if (now <= filled_at_) return level_;
    const auto passed = std::chrono::duration_cast<std::chrono::microseconds>(now - filled_at_).count();
    return std::min(burst_, level_ + per_second_ * std::min<std::int64_t>(passed, one_second) / one_second);
  }

  std::int64_t burst_;
  std::int64_t per_second_;
  std::int64_t level_;
  time_point filled_at_;
};

}  // namespace artillery::membership
