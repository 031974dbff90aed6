#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "artillery/clock.hpp"
#include "base/backoff.hpp"
#include "base/random.hpp"
#include "base/state_hash.hpp"
#include "replication/client/request_queue.hpp"
#include "replication/wire/message.hpp"

namespace artillery::replication {

/// A client's session. It numbers the writes, so that the head applies each at most once (R10).
///
/// It also tracks whether the chain answers writes. A new session is an entry in the log like any write. So a client
/// that has given up all its writes opens a session as a check.
class write_session {
public:
  explicit write_session(const detail::backoff_limits& pause) : pause_{pause} {}

  [[nodiscard]] bool is_open() const noexcept { return state_ == state::open; }
  [[nodiscard]] bool is_opening() const noexcept { return state_ == state::opening; }
  [[nodiscard]] std::uint64_t id() const noexcept { return id_; }
  /// The stream over which a session was last requested.
  [[nodiscard]] std::uint64_t stream() const noexcept { return stream_; }

  /// Whether to request a session now. The request is not repeated while its link holds, since each one opens a
  /// session.
  [[nodiscard]] bool should_open(const request_queue& requests, time_point now) const noexcept;
  void begin_opening(std::uint64_t over) noexcept;
  /// Stops waiting for the answer to the request, so that it is sent again.
  void cancel_opening(time_point now) noexcept;
  /// Returns whether the reply has opened a session.
  bool on_reply(const write_reply& reply, time_point now, detail::random& random);
  /// Handles the answer that the head does not know the session of this write.
  void on_unknown(const client_request& op, time_point now, detail::random& random) noexcept;
  void reset_pause() noexcept { pause_.reset(); }
  /// Drops the session. The next one is not requested before `reopen_at`.
  void end(time_point reopen_at) noexcept;
  void close() noexcept { state_ = state::none; }

  /// Gives a write the next number, or a series the next numbers.
  void assign(client_request& op);
  /// Notes that the write will not be sent again, so the head may drop its result.
  void settle(const client_request& op);
  /// Returns the lowest number whose result the head must keep, for the session of this write.
  [[nodiscard]] std::uint64_t lowest(const client_request& op) const noexcept {
    return op.session == id_ ? lowest_ : op.number;
  }
  /// Returns the oldest write that is not settled, if it has this session and number.
  [[nodiscard]] std::optional<request_id> first_request(std::uint64_t session, std::uint64_t number) const noexcept;
  /// Whether this write may begin, if the head keeps so many results.
  [[nodiscard]] bool has_room(const client_request& op, std::uint64_t results_max) const noexcept {
    return open_.empty() || next_number_ - lowest_ + op.numbers() <= results_max;
  }

  /// Start of the first write that was given up since the last answer.
  [[nodiscard]] std::optional<time_point> unanswered_since() const noexcept { return unanswered_since_; }
  void on_given_up(const client_request& op) noexcept { unanswered_since_ = unanswered_since_.value_or(op.asked_at); }
  void on_write_answered() noexcept { unanswered_since_.reset(); }
  /// Whether writes were given up, and none are left that would show whether the chain answers again.
  [[nodiscard]] bool needs_check(const request_queue& requests) const noexcept {
    return unanswered_since_ && !requests.has_writes();
  }
  void postpone_check(time_point now) noexcept;

  /// Drops the session if a check is due.
  void expire(const request_queue& requests, time_point now) noexcept;
  /// `can_send`: a replica can take the request for a session.
  [[nodiscard]] std::optional<time_point> next_deadline(const request_queue& requests, bool can_send) const noexcept;
  void hash(detail::state_hash& into, time_point now) const;

private:
  enum class state : std::uint8_t { none, opening, open };
  struct numbered {
    std::uint64_t number = 0;
    std::optional<request_id> request;  // nothing: it is settled
  };

  state state_ = state::none;
  std::uint64_t id_ = 0;
  std::uint64_t stream_ = 0;
  time_point opens_at_ = time_point::min();  // the earliest time to open one
  detail::backoff pause_;
  std::uint64_t next_number_ = 1;
  std::uint64_t lowest_ = 1;   // lowest number that is not settled
  std::deque<numbered> open_;  // the writes from `lowest_` on
  std::optional<time_point> unanswered_since_;
  time_point checks_at_{};
};

}  // namespace artillery::replication
