#include "replication/client/write_session.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>

namespace artillery::replication {
namespace {

/// Pause before a client without writes checks whether writes are answered again.
constexpr duration write_check_pause = std::chrono::seconds{1};

}  // namespace

bool write_session::should_open(const request_queue& requests, time_point now) const noexcept {
  if (state_ != state::none || now < opens_at_) return false;
  return requests.has_queued_writes() || (needs_check(requests) && checks_at_ <= now);
}

void write_session::begin_opening(std::uint64_t over) noexcept {
  state_ = state::opening;
  stream_ = over;
}

void write_session::cancel_opening(time_point now) noexcept {
  if (is_opening()) end(now);
}

bool write_session::on_reply(const write_reply& reply, time_point now, detail::random& random) {
  if (!is_opening()) return false;
  if (reply.status != reply_status::ok || reply.session == 0) {
    end(now + pause_.next(random));
    return false;
  }
  unanswered_since_.reset();
  state_ = state::open;
  id_ = reply.session;
  next_number_ = 1;
  lowest_ = 1;
  open_.clear();
  return true;
}

void write_session::on_unknown(const client_request& op, time_point now, detail::random& random) noexcept {
  // If there are more clients than sessions, they end each other's sessions. Growing pauses let one complete its
  // writes.
  if (op.session == id_ && is_open()) end(now + pause_.next(random));
}

void write_session::end(time_point reopen_at) noexcept {
  state_ = state::none;
  opens_at_ = reopen_at;
}

void write_session::assign(client_request& op) {
  op.session = id_;
  op.number = std::exchange(next_number_, next_number_ + op.numbers());
  open_.push_back({op.number, op.key});
}

void write_session::settle(const client_request& op) {
  if (op.session != id_ || op.number < lowest_) return;
  const auto found =
      op.number == lowest_ ? open_.begin() : std::ranges::lower_bound(open_, op.number, {}, &numbered::number);
  found->request.reset();
  while (!open_.empty() && !open_.front().request) open_.pop_front();
  lowest_ = open_.empty() ? next_number_ : open_.front().number;
}

std::optional<request_id> write_session::first_request(std::uint64_t session, std::uint64_t number) const noexcept {
  return session == id_ && number == lowest_ && !open_.empty() ? open_.front().request : std::nullopt;
}

void write_session::postpone_check(time_point now) noexcept {
  checks_at_ = now + write_check_pause;
}

void write_session::expire(const request_queue& requests, time_point now) noexcept {
  if (is_open() && needs_check(requests) && checks_at_ <= now) end(now);
}

std::optional<time_point> write_session::next_deadline(const request_queue& requests, bool can_send) const noexcept {
  const bool may_ask = state_ == state::none && can_send;
  if (may_ask && requests.has_queued_writes()) return opens_at_;
  if (needs_check(requests) && (may_ask || is_open())) return std::max(checks_at_, opens_at_);
  return std::nullopt;
}

void write_session::hash(detail::state_hash& into, time_point now) const {
  into.add(state_).add(id_).add(opens_at_, now).add(pause_.failures());
  into.add(next_number_).add(lowest_).add(open_.size());
  if (unanswered_since_) into.add(checks_at_, now);
  for (const numbered& each : open_) into.add(!each.request);
}

}  // namespace artillery::replication
