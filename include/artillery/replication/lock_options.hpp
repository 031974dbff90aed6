#pragma once

#include <chrono>

#include "artillery/clock.hpp"
#include "artillery/node_id.hpp"
#include "artillery/replication/options.hpp"

namespace artillery::replication {

/// Options of `object_operations::async_acquire_lock`.
class lock_options {
public:
  /// Waits without a time limit, for a lock with a time to live of 10 s.
  lock_options() noexcept {}

  /// Sets the time to live of the lock's session (default: 10 s, at least 100 ms). The lock outlasts a failed holder by
  /// this time. Choose a time that is well above the duration of a failover.
  lock_options& time_to_live(duration value) noexcept {
    time_to_live_ = value;
    return *this;
  }
  /// Also releases the lock when this member fails or leaves. See `session_options::ends_with` for the risk.
  lock_options& ends_with(const node_id& value) noexcept {
    member_ = value;
    return *this;
  }
  /// Sets the time that the holder needs to stop its work, from 0 (default) to half of the time to live.
  /// `held_lock::async_wait_lost` completes this long before the lock can expire.
  lock_options& grace(duration value) noexcept {
    grace_ = value;
    return *this;
  }
  /// Limits the wait for other holders (default: no limit). Afterwards the call takes the lock if it is free, ahead of
  /// any waiters. Otherwise it completes without a lock and without an error. A wait of 0 is a try-lock.
  lock_options& wait(duration value) noexcept {
    wait_ = value;
    return *this;
  }
  /// Once the `wait` is over, the call fails if the chain has not answered for this time (default: 5 s, above 0).
  lock_options& timeout(duration value) noexcept {
    timeout_ = value;
    return *this;
  }
  /// Sets the time at which the call fails with `errc::timed_out`, whatever it waits for (default: never).
  lock_options& deadline(time_point value) noexcept {
    deadline_ = value;
    return *this;
  }

  /// @{
  /// Returns the value that was set, or the default. No limit is the type's `max()`.
  [[nodiscard]] duration time_to_live() const noexcept { return time_to_live_; }
  [[nodiscard]] const node_id& member() const noexcept { return member_; }
  [[nodiscard]] duration grace() const noexcept { return grace_; }
  [[nodiscard]] duration wait() const noexcept { return wait_; }
  [[nodiscard]] duration timeout() const noexcept { return timeout_; }
  [[nodiscard]] time_point deadline() const noexcept { return deadline_; }
  /// @}

private:
  duration time_to_live_ = std::chrono::seconds{10};
  node_id member_{};
  duration grace_{};
  duration wait_ = duration::max();
  duration timeout_ = default_timeout;
  time_point deadline_ = time_point::max();
};

}  // namespace artillery::replication
