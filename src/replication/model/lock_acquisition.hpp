#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <system_error>

#include "artillery/error.hpp"
#include "artillery/replication/lock_options.hpp"
#include "artillery/replication/transaction.hpp"

namespace artillery::replication {

/// Decides how a caller gets a lock with a session of its own: when to wait in the queue, when to take the lock
/// directly, when to retry or replace the session, and when to give up. One step runs at a time.
class lock_acquisition {
public:
  static constexpr duration retry_pause = std::chrono::milliseconds{20};

  enum class step : std::uint8_t {
    open_session,
    wait,   ///< run a `lock_waiter`
    take,   ///< write the lock's object if it is absent
    check,  ///< read the lock's object with strong consistency
    close_session
  };
  struct request {
    step what = step::open_session;
    duration timeout{};  ///< applies to `take` and `check`, which must end after it
  };
  struct answer {
    std::error_code error{};
    version token{};             ///< set if the step has found or written the lock's object for the session
    bool is_free = false;        ///< `check` has found no object
    time_point open_until = {};  ///< of the session
  };
  /// With neither an error nor a token, another session holds the lock.
  struct ending {
    std::error_code error{};
    version token{};
  };

  lock_acquisition(const lock_options& options, time_point now) noexcept;

  /// Call this at the start, at `next_deadline`, and after each other input. If it returns a request, cancel the
  /// running step and ignore its result. Then run the new step, and pass its result to `on_answer`.
  [[nodiscard]] std::optional<request> advance(time_point now) noexcept;
  void on_answer(const answer& got, time_point now) noexcept;
  void give_up(std::error_code why) noexcept { end({why}); }

  /// Never changes once it is set. Without a token, close the session: a late write may still take the lock for it.
  [[nodiscard]] const std::optional<ending>& ended() const noexcept { return ended_; }
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept;

private:
  void on_error(std::error_code error, time_point now) noexcept;
  void go_to(step next, time_point now) noexcept;
  void replace_session(time_point now) noexcept;
  void end(const ending& how) noexcept;
  /// Returns the time at which the present step fails, unless the chain answers.
  [[nodiscard]] time_point step_ends() const noexcept;
  /// Whether a request runs that has its own timeout. Only its error says whether a write may have happened.
  [[nodiscard]] bool awaits_timeout() const noexcept;

  lock_options options_;
  time_point wait_ends_;
  step step_ = step::open_session;
  time_point step_began_at_;
  std::optional<time_point> due_at_;              // not set while the step runs
  std::error_code step_error_ = errc::timed_out;  // the result if the step runs out of time
  std::error_code wait_error_;
  bool may_hold_ = false;  // an unconfirmed write may have taken the lock for the session
  std::optional<ending> ended_;
};

}  // namespace artillery::replication
