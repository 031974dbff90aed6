#include "replication/model/session_keeper.hpp"

#include <algorithm>
#include <utility>

#include "artillery/error.hpp"
#include "replication/clock_margins.hpp"
#include "replication/mutant.hpp"

namespace artillery::replication {

std::optional<duration> session_keeper::advance(time_point now) noexcept {
  if (now >= open_until()) end();
  if (has_ended_ || asked_at_ || now < next_renewal_at()) return std::nullopt;
  asked_at_ = now;
  return open_until() - now;
}

void session_keeper::on_renewal(std::error_code error, time_point now) noexcept {
  const std::optional<time_point> asked_at = std::exchange(asked_at_, std::nullopt);
  // Once the user could see that the session is not open, it must not open again.
  if (now >= open_until() || error == errc::session_ended || error == errc::not_running) return end();
  if (error)
    retry_at_ = now + retry_pause;
  else if (asked_at)
    confirmed_at_ = *asked_at;
}

bool session_keeper::retries_closing(std::error_code error, time_point now) const noexcept {
  return (error == errc::timed_out || error == errc::outcome_unknown) && now < confirmed_at_ + time_to_live_;
}

/// The head counts from a later moment than the request, but its clock may be faster.
time_point session_keeper::open_until() const noexcept {
  if (has_ended_) return time_point::min();
  if (mutant(mutation::session_ignores_slew)) return confirmed_at_ + (time_to_live_ - time_to_live_ / 1000);
  return confirmed_at_ + on_slowest_clock(time_to_live_);
}

std::optional<time_point> session_keeper::next_deadline() const noexcept {
  if (has_ended_) return std::nullopt;
  return asked_at_ ? open_until() : std::min(open_until(), next_renewal_at());
}

time_point session_keeper::next_renewal_at() const noexcept {
  return std::max(retry_at_, confirmed_at_ + time_to_live_ / renewals_per_life_);
}

}  // namespace artillery::replication
