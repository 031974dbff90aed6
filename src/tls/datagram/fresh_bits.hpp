#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>

#include "artillery/clock.hpp"
#include "net/datagram/datagram_guard.hpp"
#include "tls/datagram/datagram_guard.hpp"

namespace artillery::tls {

/// Random bits for the nonces of this node's datagrams. A copy of a running machine has the same keys and counters, and
/// may go on without noticing that it is one. So these bits are drawn again all the time.
class fresh_bits {
public:
  explicit fresh_bits(const random_source& random) noexcept : random_{random} {}

  /// Call this before datagrams are encrypted.
  void refresh(net::guard_time at) {
    if (drawn_at_ && std::chrono::abs(at.now - *drawn_at_) < age_max) return;
    std::uint64_t next = 0;
    random_(std::as_writable_bytes(std::span{&next, 1}));
    // The kernel of a copy may return the same bytes as the original's for a while, but hardly in the same nanosecond.
    value_ = next + static_cast<std::uint64_t>(at.since_1970.count());
    drawn_at_ = at.now;
  }
  [[nodiscard]] std::uint64_t value() const noexcept { return value_; }

private:
  /// Short, since two copies use the same nonces until then. Drawing takes one or two microseconds.
  static constexpr duration age_max = std::chrono::milliseconds{1};

  const random_source& random_;
  std::uint64_t value_ = 0;
  std::optional<time_point> drawn_at_;
};

}  // namespace artillery::tls
