#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "artillery/clock.hpp"
#include "base/state_hash.hpp"

namespace artillery::membership {

/// Datagrams of up to this size pass through practically every network, also through tunnels (RFC 9000, section 14).
inline constexpr std::size_t datagram_size_safe = 1'200;
/// Number of probes in a row without an ack by datagram after which the path is reported as blocked.
inline constexpr std::uint32_t blocked_probes_reported = 3;

/// Remembers whether datagrams pass between this node and one member, and of which size. Only acks count, so both
/// directions are covered.
class datagram_path {
public:
  // --- whether datagrams pass ---
  /// Notes that a datagram has answered a ping.
  void passes() noexcept {
    unanswered_ = 0;
    has_stream_ = false;
  }
  /// Notes that the member is alive, but that no datagram has answered a ping.
  void fails() noexcept { ++unanswered_; }
  /// Notes that the member itself sends its datagrams over streams.
  void fails_there() noexcept { unanswered_ = unanswered_ == 0 ? 1 : unanswered_; }
  /// Notes that a stream to the member has opened.
  void opens_stream() noexcept { has_stream_ = is_blocked(); }
  /// Returns true if a stream has opened since datagrams are blocked. Otherwise, streams are probably blocked, too.
  [[nodiscard]] bool has_stream() const noexcept { return has_stream_; }
  /// Call this when the reason why datagrams did not pass may be gone. The next acks show whether it is.
  void try_again() noexcept { unanswered_ = unanswered_ == 0 ? 0 : 1; }
  /// Returns the number of probes in a row that no datagram has answered.
  [[nodiscard]] std::uint32_t unanswered() const noexcept { return unanswered_; }
  [[nodiscard]] bool is_blocked() const noexcept { return unanswered_ > 0; }
  [[nodiscard]] bool stays_blocked() const noexcept { return unanswered_ >= blocked_probes_reported; }
  /// True if the application was notified that the path is blocked.
  bool is_reported = false;

  // --- whether large datagrams pass, measured by a ping of the largest size ---
  /// Returns true if datagrams above `datagram_size_safe` have passed lately.
  [[nodiscard]] bool is_wide(time_point now) const noexcept { return passed_at_ && now - *passed_at_ < valid; }
  /// Returns true if such datagrams may be sent: the last measurement has succeeded, or the first one has not failed
  /// yet.
  [[nodiscard]] bool may_be_wide(time_point now, duration patience) const noexcept {
    return passed_at_ || !measured_at_ || (is_first_ && now - *measured_at_ < patience);
  }
  [[nodiscard]] bool needs_measuring(time_point now) const noexcept {
    return !is_wide(now) && (!measured_at_ || now - *measured_at_ >= measured_again_after);
  }
  void measure(std::uint32_t sequence, time_point now) noexcept {
    is_first_ = !measured_at_ || passed_at_.has_value();
    passed_at_.reset();
    measured_at_ = now;
    sequence_ = sequence;
  }
  /// Handles an ack, which counts only if it answers the measuring ping.
  void acked(std::uint32_t sequence, time_point now) noexcept {
    if (measured_at_ && sequence == sequence_) passed_at_ = now;
  }

  void hash(detail::state_hash& into, time_point now) const {
    into.add(unanswered_)
        .add(has_stream_)
        .add(is_reported)
        .add(is_wide(now))
        .add(measured_at_.has_value())
        .add(passed_at_.has_value());
    if (measured_at_ && !is_wide(now)) into.add(is_first_).add(needs_measuring(now));
  }

private:
  /// Time for which a successful measurement is valid. After that, the route may be another, narrower one.
  static constexpr duration valid = std::chrono::minutes{10};
  static constexpr duration measured_again_after = std::chrono::minutes{1};

  std::uint32_t unanswered_ = 0;
  bool has_stream_ = false;
  std::uint32_t sequence_ = 0;  // of the measuring ping
  std::optional<time_point> measured_at_;
  std::optional<time_point> passed_at_;
  bool is_first_ = true;
};

}  // namespace artillery::membership
