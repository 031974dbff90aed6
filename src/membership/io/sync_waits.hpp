#pragma once

#include <asio/bind_executor.hpp>
#include <asio/steady_timer.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <system_error>
#include <utility>

#include "artillery/clock.hpp"
#include "artillery/detail/async.hpp"
#include "net/strand.hpp"

namespace artillery::membership {

/// The calls of `async_wait_synced`. They have their own timers, since a timeout also applies before the core starts.
/// Only `reserve` may be called outside the strand.
class sync_waits {
public:
  [[nodiscard]] std::uint64_t reserve() noexcept { return calls_.reserve(); }

  /// Returns false if the call was refused. `timed_out` may run after this object was destroyed.
  [[nodiscard]] bool add(std::uint64_t number, detail::completion<void(std::error_code)> waiting, const net::strand& on,
                         duration timeout, std::function<void()> timed_out) {
    calls_.add(number, std::move(waiting));
    if (calls_.size() == timers_.size()) return false;
    asio::steady_timer& timer = timers_.try_emplace(number, on).first->second;
    timer.expires_after(timeout);
    timer.async_wait(asio::bind_executor(on, [then = std::move(timed_out)](std::error_code error) {
      if (!error) then();
    }));
    return true;
  }
  void complete(std::uint64_t number, std::error_code error) {
    timers_.erase(number);
    calls_.complete(number, error);
  }
  void close(std::error_code why) {
    timers_.clear();
    calls_.close(why);
  }

private:
  detail::waiting_list<void(std::error_code)> calls_;
  std::map<std::uint64_t, asio::steady_timer> timers_;
};

}  // namespace artillery::membership
