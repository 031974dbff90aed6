#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "artillery/clock.hpp"
#include "artillery/effects.hpp"
#include "artillery/endpoint.hpp"
#include "base/backoff.hpp"
#include "base/indexed.hpp"
#include "base/random.hpp"
#include "base/state_hash.hpp"
#include "replication/wire/message.hpp"

namespace artillery::replication {

/// A stream that this node opens and keeps open. If it breaks, it is opened again after a pause. If nothing is received
/// on it for too long, it is closed, since a dead machine sends no reset.
class outgoing_link {
public:
  outgoing_link() = default;
  /// With a `tick`, probes are brought forward to multiples of it. It must be below half of `silence_max`.
  outgoing_link(const endpoint& to, const detail::backoff_limits& pause, duration silence_max, duration tick = {})
      : to_{to}, pause_{pause}, silence_max_{silence_max}, tick_{tick} {}

  enum class phase : std::uint8_t {
    idle,        // waits until `retry_at_` to connect
    connecting,  // until link_state::up
    greeting,    // hello sent, waiting for the welcome
    open         // welcome received: frames may be sent
  };

  [[nodiscard]] phase state() const noexcept { return phase_; }
  [[nodiscard]] bool open() const noexcept { return phase_ == phase::open; }
  [[nodiscard]] bool congested() const noexcept { return congested_; }
  [[nodiscard]] bool can_send() const noexcept { return open() && !congested_; }
  [[nodiscard]] std::uint64_t number() const noexcept { return number_; }
  [[nodiscard]] const endpoint& to() const noexcept { return to_; }
  [[nodiscard]] artillery::connection connection() const noexcept {
    return artillery::connection::stream(number_, to_);
  }
  /// When the last sign of life was sent during a long incoming frame: see `reassurance_due`.
  [[nodiscard]] time_point& reassured_at() noexcept { return reassured_at_; }
  /// Since when it has not been open; nothing while it is.
  [[nodiscard]] std::optional<time_point> down_since() const noexcept { return down_since_; }

  /// Opens the stream now, under a number that is used for nothing else.
  void connect(std::uint64_t number, time_point now, network_effects& out);
  void connected(time_point now) noexcept;
  void welcomed() noexcept;
  void set_congested(bool congested) noexcept { congested_ = congested; }
  void heard(time_point now) noexcept {
    heard_ = now;
    probed_at_.reset();
  }
  /// The stream broke.
  void lost(time_point now, detail::random& random);
  /// Closes the stream from this side.
  void close(time_point now, detail::random& random, network_effects& out);

  enum class action : std::uint8_t { none, connect, probe, close };
  /// Returns what to do now. `watched`: a message from the peer is expected, so its silence counts.
  [[nodiscard]] action due(time_point now, bool watched) const noexcept;
  void probed(time_point now) noexcept { probed_at_ = now; }
  /// Makes a probe due at once, unless one is in flight.
  void doubt(time_point now) noexcept { heard_ = std::min(heard_, now - silence_max_ / 2); }
  [[nodiscard]] bool heard_since(time_point since) const noexcept { return heard_ > since; }
  [[nodiscard]] time_point heard_at() const noexcept { return heard_; }
  /// Whether a probe has been unanswered for this long.
  [[nodiscard]] bool unanswered_for(duration time, time_point now) const noexcept {
    return probed_at_ && *probed_at_ + time <= now;
  }
  /// Sets the address for the next connection.
  void redirect(const endpoint& to) noexcept { to_ = to; }
  /// Skips the pause before the next connection.
  void hurry(time_point now) noexcept { retry_at_ = std::min(retry_at_, now); }
  /// Connects again at this time. The failures so far do not lengthen later pauses.
  void retry_without_backoff(time_point at) noexcept {
    retry_at_ = at;
    pause_.reset();
  }
  [[nodiscard]] std::optional<time_point> next_deadline(bool watched) const noexcept;

  void hash(detail::state_hash& into, time_point now) const;

private:
  endpoint to_;
  std::uint64_t number_ = 0;
  phase phase_ = phase::idle;
  bool congested_ = false;
  time_point retry_at_ = time_point::min();  // at once
  time_point heard_{};
  std::optional<time_point> probed_at_;  // the probe that is not answered yet
  time_point reassured_at_{};
  std::optional<time_point> down_since_ = time_point::min();
  detail::backoff pause_;
  duration silence_max_{};
  duration tick_{};
};

/// A stream that a peer opened, after its hello.
struct accepted_link {
  std::uint64_t key = 0;  // the stream's number
  link_role role = link_role::client;
  replica_id from;
  time_point heard_at{};
  bool heard = true;          // for clients: something arrived since the last check for silent ones
  bool asked = false;         // for clients: pinged in the last check
  std::uint8_t version = 1;   // that both ends speak
  time_point reassured_at{};  // see `reassurance_due`
  std::uint64_t told = 0;     // for the head at the tail: the watermark that it was told
  bool is_congested = false;
  std::size_t answered = 0;  // for clients: weight of the answers to queries since the flush `answered_in`
  std::uint64_t answered_in = 0;
  endpoint source{};
};

/// A stream that a peer opened, before its hello.
struct ungreeted_link {
  std::uint64_t number = 0;
  time_point since;
  endpoint source{};
};

/// Whether a peer that says that it is `node` may be this node by its certificate.
[[nodiscard]] inline bool may_be(const certified_peer& who, const node_id& node) noexcept {
  return who.node.is_none() || who.node == node;
}

[[nodiscard]] inline bool may_be_replica(const certified_peer& who, const node_id& node) noexcept {
  return (who.role == certified_role::any || who.role == certified_role::replica) && may_be(who, node);
}

/// Whether the certificate of a peer allows the role that its hello names.
[[nodiscard]] inline bool allows(const certified_peer& who, const hello& peer) noexcept {
  return (peer.role == link_role::client && !peer.is_caller()) || may_be_replica(who, peer.from.node);
}

/// How often the receiver of a long frame sends a sign of life by itself. The sender receives nothing else meanwhile.
/// Nor can it ask: its ping would arrive behind the frame.
inline constexpr duration reassurance_interval = std::chrono::milliseconds{10};

/// Whether the next sign of life is due. If so, sets `last` to `now`.
[[nodiscard]] inline bool reassurance_due(time_point& last, time_point now) noexcept {
  if (now < last + reassurance_interval) return false;
  last = now;
  return true;
}

/// Returns the time that a link or a disk may take for this many bytes: they are assumed to carry 16 MiB/s.
[[nodiscard]] constexpr duration transfer_time(std::size_t size) noexcept {
  constexpr std::size_t bytes_per_millisecond = (std::size_t{16} << 20U) / 1000;
  return std::chrono::milliseconds{size / bytes_per_millisecond};
}

/// Returns how long a link may be silent. This is the configured time, or the time that the largest value takes at 16
/// MiB/s, there and back, if that is longer. A peer of an older release sends nothing while it receives a frame. Data
/// that the operating system has accepted may also be in transit for a while.
[[nodiscard]] constexpr duration silence_allowed(duration configured, std::size_t value_size_max) noexcept {
  return std::max(configured, 2 * transfer_time(value_size_max));
}

using accepted_links = detail::indexed<accepted_link, detail::number_hash>;

}  // namespace artillery::replication
