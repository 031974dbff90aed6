#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "artillery/clock.hpp"
#include "artillery/endpoint.hpp"
#include "net/stream/stream_limits.hpp"

namespace artillery::net {

/// Limits how many accepted connections are in their handshake, so that peers without a key cannot occupy this node.
/// Pure.
class handshake_gate {
public:
  explicit handshake_gate(const stream_limits& limits) noexcept : limits_{limits} {}

  /// Returns whether a connection from this address may begin its handshake. If so, call `leave` when it has ended.
  [[nodiscard]] bool enter(const endpoint& from, time_point now);
  void leave(const endpoint& from);

private:
  /// Limits how many handshakes begin within a second.
  class pace {
  public:
    [[nodiscard]] bool allows(time_point now) const noexcept { return used_until_ < now; }
    void count(time_point now, std::int64_t per_second_max) noexcept;
    /// Returns whether it is as if there had been no handshakes.
    [[nodiscard]] bool is_rested(time_point now) const noexcept;

  private:
    time_point used_until_{};  // each handshake uses its share of a second
  };

  struct host {
    pace begun;
    std::size_t present = 0;
  };

  void forget_rested(time_point now);

  const stream_limits& limits_;
  std::map<endpoint, std::size_t> present_from_;  // number of handshakes from each address, without ports
  std::size_t present_ = 0;
  pace pace_;
  std::map<endpoint, host> hosts_;  // without ports
  time_point forgot_;
};

}  // namespace artillery::net
