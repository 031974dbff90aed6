#include "redis/conversation.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

#include "artillery/error.hpp"
#include "redis/commands.hpp"
#include "redis/object_calls.hpp"

namespace tool::redis {

void conversation::handle(const arguments& request) {
  size_ = std::accumulate(request.begin(), request.end(), std::size_t{0},
                          [](std::size_t sum, std::string_view each) { return sum + each.size(); });
  // A browser sends these words first. What follows could be commands that a web page has put there.
  if (is_word(request.front(), "post") || is_word(request.front(), "host:")) {
    end();
    return reply([](reply_writer to) { to.error("ERR this is not a web server, but a port for clients of Redis"); });
  }
  if (refuse_transaction(request.front())) return;
  const command* const found = find_command(request.front());
  if (found == nullptr) return reply([&](reply_writer to) { to.error(unknown_command(request.front())); });
  if (!found->takes(request.size())) {
    return reply([&](reply_writer to) {
      to.error("ERR wrong number of arguments for '" + std::string{found->name} + "' command");
    });
  }
  found->handle(*this, request);
}

/// Clients send the commands of a transaction without waiting for the reply to MULTI. So each of them is refused, as
/// Redis refuses a command that it cannot queue. Returns whether the request has its reply.
bool conversation::refuse_transaction(std::string_view name) {
  if (!is_in_transaction_ && !is_word(name, "multi")) return false;
  if (is_word(name, "reset") || is_word(name, "quit")) {
    is_in_transaction_ = false;
    return false;
  }
  const bool is_accepted = !is_in_transaction_ || is_word(name, "discard");
  is_in_transaction_ = !is_word(name, "exec") && !is_word(name, "discard");
  const std::string refusal = std::string{is_in_transaction_ ? "ERR" : "EXECABORT"} +
                              " artillery has no transactions, and nothing was changed: use a pipeline without MULTI "
                              "(in Python: transaction=False)";
  reply([&](reply_writer to) { is_accepted ? to.simple("OK") : to.error(refusal); });
  return true;
}

void conversation::refuse_large() {
  reply([](reply_writer to) {
    to.error("ERR the request is too large; the agent's option --value-size-max sets the limit of a value");
  });
}

void conversation::refuse(const protocol_error& why) {
  reply([&](reply_writer to) { to.error("ERR Protocol error: " + std::string{why.what()}); });
  end();
}

void conversation::take_replies(std::string& out) {
  out.swap(ready_);
  begin_tasks();
}

std::uint64_t conversation::add_task(effect what, std::string_view key) {
  places_.push_back({.spoken = spoken_, .what = what, .key_hash = std::hash<std::string_view>{}(key), .held = size_});
  held_ += size_;
  return first_place_ + places_.size() - 1;
}

bool conversation::may_begin(const place& next) const {
  const bool holds_up_replies = ready_.empty() && &next == &places_.front();
  if (is_alone_ || (has_many_replies() && !holds_up_replies)) return false;
  switch (next.what) {
    case effect::reads: return writing_.empty() && reading_ < reading_max;
    case effect::writes:
      return reading_ == 0 && std::find(writing_.begin(), writing_.end(), next.key_hash) == writing_.end();
    case effect::both: return reading_ == 0 && writing_.empty();
  }
  return false;
}

/// Counts the task as running, if it may begin.
bool conversation::try_begin(const place& next) {
  if (!may_begin(next)) return false;
  if (next.what == effect::reads) ++reading_;
  if (next.what == effect::writes) writing_.push_back(next.key_hash);
  if (next.what == effect::both) is_alone_ = true;
  return true;
}

void conversation::begin_tasks() {
  if (std::exchange(is_beginning_, true)) return;  // a task has ended at once: the loop below goes on
  while (!waiting_.empty() && try_begin(place_of(waiting_.front().number))) {
    const task next = std::move(waiting_.front());
    waiting_.pop_front();
    next.work(finish{*this, next.number});
  }
  is_beginning_ = false;
}

void conversation::ended(std::uint64_t number) {
  const place& done = place_of(number);
  held_ -= done.held;
  if (done.what == effect::reads) --reading_;
  if (done.what == effect::writes) writing_.erase(std::find(writing_.begin(), writing_.end(), done.key_hash));
  if (done.what == effect::both) is_alone_ = false;
  const bool was_first = number == first_place_;
  for (; !places_.empty() && !places_.front().text.empty(); places_.pop_front(), ++first_place_) {
    ready_ += places_.front().text;
    early_ -= places_.front().text.size();
  }
  begin_tasks();
  if (was_first) on_reply_();
}

void explain(std::error_code why, reply_writer to) {
  using artillery::errc;
  if (why == errc::invalid_argument)
    return static_cast<void>(
        to.error("ERR invalid key: a key has 1 to " + std::to_string(artillery::replication::key_size_max) + " bytes"));
  if (why == std::errc::message_size)
    return static_cast<void>(to.error("ERR the values have more than " + std::to_string(values_size_max >> 20U) +
                                      " MiB together: read fewer keys at once"));
  if (why == errc::outcome_unknown)
    return static_cast<void>(to.error("ERR the outcome is unknown: the write may or may not have happened"));
  if (why == errc::timed_out || why == errc::not_serving)
    return static_cast<void>(
        to.error("CLUSTERDOWN the chain does not answer, and nothing was changed: see `artillery "
                 "status`"));
  to.error("ERR " + why.message());
}

}  // namespace tool::redis
