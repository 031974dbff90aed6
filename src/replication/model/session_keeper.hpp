#pragma once

#include <chrono>
#include <optional>
#include <system_error>

#include "artillery/clock.hpp"

namespace artillery::replication {

/// Decides when a client renews its session, and until when the client may count on it.
class session_keeper {
public:
  static constexpr duration retry_pause = std::chrono::milliseconds{20};

  /// `asked_at`: when the request was made that opened or last renewed the session.
  session_keeper(duration time_to_live, time_point asked_at) noexcept
      : time_to_live_{time_to_live}, confirmed_at_{asked_at} {}

  /// Renews twelve times in each time to live, instead of six. This makes up for the grace of a `lock_holder`, which
  /// shortens the outage that a lock survives.
  void renew_often() noexcept { renewals_per_life_ = 12; }

  /// Call this at `next_deadline`, and after each other input. If it returns a timeout, send a `session_renewal` with
  /// that timeout, and pass its result to `on_renewal`.
  [[nodiscard]] std::optional<duration> advance(time_point now) noexcept;
  /// `errc::session_ended` and `errc::not_running` end the session. After other errors, the renewal is repeated.
  void on_renewal(std::error_code error, time_point now) noexcept;
  void end() noexcept { has_ended_ = true; }
  /// Returns whether a closing that has ended with `error` is sent again. Otherwise a long time to live would keep a
  /// lock in use after an outage.
  [[nodiscard]] bool retries_closing(std::error_code error, time_point now) const noexcept;

  [[nodiscard]] bool has_ended() const noexcept { return has_ended_; }
  /// The chain does not end the session earlier, unless its member fails. `time_point::min()` once it has ended.
  [[nodiscard]] time_point open_until() const noexcept;
  /// Nothing once the session has ended.
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;

private:
  [[nodiscard]] time_point next_renewal_at() const noexcept;

  duration time_to_live_;
  time_point confirmed_at_;             // when the last successful request was made
  std::optional<time_point> asked_at_;  // of the renewal that is on its way
  time_point retry_at_ = time_point::min();
  int renewals_per_life_ = 6;  // a session then survives an outage of two thirds of its time to live
  bool has_ended_ = false;
};

}  // namespace artillery::replication
