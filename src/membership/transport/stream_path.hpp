#pragma once

#include <cstdint>
#include <utility>

#include "base/state_hash.hpp"

namespace artillery::membership {

/// Number of streams in a row that did not open, although datagrams pass, after which the path is reported as blocked.
inline constexpr std::uint32_t blocked_streams_reported = 3;

/// Remembers whether streams from this node to one member open while datagrams pass.
class stream_path {
public:
  void opens() noexcept {
    missed_ = 0;
    may_be_missed_ = false;
  }
  /// Notes that a stream did not open. That counts only if the member answers a datagram now.
  void fails() noexcept { may_be_missed_ = true; }
  /// Handles an answer by datagram. Returns true if it shows that only streams do not pass.
  bool answers() noexcept {
    if (!std::exchange(may_be_missed_, false)) return false;
    ++missed_;
    return true;
  }
  [[nodiscard]] std::uint32_t missed() const noexcept { return missed_; }
  [[nodiscard]] bool is_blocked() const noexcept { return missed_ > 0; }
  [[nodiscard]] bool stays_blocked() const noexcept { return missed_ >= blocked_streams_reported; }
  /// True if the application was notified that the path is blocked.
  bool is_reported = false;

  void hash(detail::state_hash& into) const { into.add(missed_).add(may_be_missed_).add(is_reported); }

private:
  std::uint32_t missed_ = 0;
  bool may_be_missed_ = false;
};

}  // namespace artillery::membership
