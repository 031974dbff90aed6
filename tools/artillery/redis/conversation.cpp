#include "redis/conversation.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

#include "artillery/error.hpp"
#include "artillery/replication/slots.hpp"
#include "redis/commands.hpp"
#include "redis/error_replies.hpp"
#include "redis/object_calls.hpp"

namespace tool::redis {

void conversation::handle(const arguments& request, bool has_more) {
  if ((has_more || !puts_.empty() || !gets_.empty()) && (joins_puts(request) || joins_gets(request))) {
    if (!has_more || puts_.is_full() || gets_.is_full()) end_input();
    return;
  }
  end_input();
  size_ = std::accumulate(request.begin(), request.end(), std::size_t{0},
                          [](std::size_t sum, std::string_view each) { return sum + each.size(); });
  // A browser sends these words first. What follows could be commands that a web page has put there.
  if (is_word(request.front(), "post") || is_word(request.front(), "host:")) {
    end();
    return reply([](reply_writer to) { to.error("ERR this is not a web server, but a port for clients of Redis"); });
  }
  try {
    dispatch(request);
  } catch (const command_error& why) {
    reply([&](reply_writer to) { to.error(why.what()); });
  }
}

/// Whether `dispatch` would carry out a command on objects now.
bool conversation::takes_objects() {
  return !has_failed_select_ && !transaction_.queued && !only_listens();
}

bool conversation::joins_puts(const arguments& request) {
  static constexpr std::string_view name = "set";
  if (request.size() != 3 || !is_word(request[0], name) || request[2].size() > put_run::value_size_max) return false;
  if (!takes_objects()) return false;
  if (single_puts_left_ != 0) {
    --single_puts_left_;
    return false;
  }
  start_gets();
  // Writes to different chains must not wait for each other.
  using artillery::replication::slot_of_key;
  if (service_.has_many_chains() && !puts_.empty() && slot_of_key(puts_.front().key) != slot_of_key(request[1]))
    start_puts();
  record_->note_command(name);
  puts_.add(request[1], request[2]);
  return true;
}

bool conversation::joins_gets(const arguments& request) {
  static constexpr std::string_view name = "get";
  if (request.size() != 2 || !is_word(request[0], name) || !is_valid_key(request[1]) || !takes_objects()) return false;
  start_puts();
  if (!can_read_now()) return false;
  record_->note_command(name);
  gets_.add(request[1]);
  return true;
}

void conversation::end_input() {
  start_puts();
  start_gets();
}

void conversation::start_gets() {
  if (gets_.empty()) return;
  size_ = 0;  // keys are small
  get_each(*this, gets_);
  gets_.clear();
}

void conversation::start_puts() {
  if (puts_.empty()) return;
  size_ = puts_.bytes();
  if (puts_.size() == 1) {
    set_object(*this, puts_.front());
    return puts_.clear();
  }
  const std::uint64_t number = add_task(effect::writes, {});
  std::vector<std::size_t>& hashes = place_of(number).hashes_of_run;
  hashes.reserve(puts_.size());
  for (const auto& each : puts_.puts()) hashes.push_back(std::hash<std::string_view>{}(each.key));
  puts_in_runs_ += hashes.size();
  put_run whole = puts_;  // a copy, since `puts_` keeps its memory
  puts_.clear();
  start(number, [&to = service_, whole = std::move(whole)](const finish& then) mutable {
    write_run(to, std::move(whole), [then](const std::vector<std::error_code>& outcomes, bool was_together) {
      constexpr std::size_t puts_between_tries = 10'000;
      if (const auto in = then.owner(); in != nullptr && !was_together) in->single_puts_left_ = puts_between_tries;
      then(outcomes.back(), [&](reply_writer out) {
        for (const std::error_code& each : outcomes) reply_to_put(each, out);
      });
    });
  });
}

void conversation::dispatch(const arguments& request) {
  const command* const found = find_command(service_, request.front());
  if (found == nullptr) return refuse_request(unknown_command(service_, request.front()));
  record_->note_command(found->name);
  // Some clients go on after a failed SELECT. What they mean for another database must not reach this one.
  if (found->handle == select && (request.size() != 2 || request[1] != "0")) {
    has_failed_select_ = true;
    if (request.size() == 2) return refuse_request("ERR DB index is out of range: artillery has only database 0");
  }
  if (has_failed_select_ && found->uses_objects())
    return refuse_request(
        "ERR SELECT has failed on this connection, since artillery has only database 0: connect "
        "without a database, or send SELECT 0");
  if (!found->takes(request.size())) {
    if (found->handle != exec) return refuse_request(wrong_arity(found->name));
    transaction_ = {};
    return refuse_request("EXECABORT Transaction discarded because of: wrong number of arguments for 'exec' command");
  }
  if (crosses_slots(*found, request)) {
    // A client that has sent EXEC already must not write without its check.
    if (found->handle == watch_keys) transaction_.has_failed_watch = true;
    return refuse_request(cross_slot_error);
  }
  if (only_listens() && !found->is_for_listeners())
    return refuse_request(
        "ERR Can't execute '" + std::string{found->name} +
        "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context");
  if (transaction_.queued && !found->is_never_queued()) return enqueue(*this, *found, request);
  found->handle != nullptr ? found->handle(*this, request) : perform(*this, found->to_step(request));
}

/// As in Redis Cluster, slots count, and not chains. So a program works with any number of chains.
bool conversation::crosses_slots(const command& what, const arguments& request) const noexcept {
  if (what.last_key >= 0 || !service_.has_many_chains()) return false;
  if (what.is_split_by_slot() && !transaction_.queued) return false;
  slot_set slots;
  what.add_keys(request, slots);
  return slots.has_several();
}

bool conversation::only_listens() {
  return may_be_subscribed_ && spoken_ == protocol::resp2 && service_.notifications().count(*this) != 0;
}

void conversation::reply_ok() {
  reply([](reply_writer to) { to.simple("OK"); });
}

void conversation::refuse_request(std::string_view text) {
  if (transaction_.queued) transaction_.queued = queued_steps{.is_refused = true};
  reply([&](reply_writer to) { to.error(text); });
}

void conversation::refuse_large() {
  end_input();
  refuse_request(
      "ERR the request is too large: a value may have as many bytes as the agent's option --value-size-max says, and a "
      "request 16 MiB more");
}

void conversation::close() {
  is_closed_ = true;
  service_.shared().clients.remove(record_);
  if (may_be_subscribed_) service_.notifications().remove_all(*this);
}

void conversation::overrun() {
  warning_ = "a client of Redis has not read " + std::to_string(pushed_max >> 20U) +
             " MiB of notifications, and was disconnected";
  is_overrun_ = true;
  end();
}

void conversation::lose_notifications(const std::string& cause) {
  warning_ = "a client of Redis has missed notifications, and was disconnected: " + cause;
  reply([&](reply_writer to) {
    to.error("ERR notifications were lost: " + cause + ". Subscribe again, and read the keys again");
  });
  end();
}

void conversation::refuse(const protocol_error& why) {
  end_input();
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

bool conversation::may_begin(place& next) const {
  const bool holds_up_replies = ready_.empty() && &next == &places_.front();
  if (is_alone_ || (has_many_replies() && !holds_up_replies)) return false;
  switch (next.what) {
    case effect::reads: return writing_.empty() && reading_ < reading_max;
    case effect::writes: return reading_ == 0 && !writing_.has_any(next.hashes());
    case effect::reads_alone:
    case effect::both: return reading_ == 0 && writing_.empty();
  }
  return false;
}

/// Counts the task as running, if it may begin.
bool conversation::try_begin(std::uint64_t number) {
  place& next = place_of(number);
  if (!may_begin(next)) return false;
  if (next.what == effect::reads) ++reading_;
  if (next.what == effect::writes) writing_.add(number, next.hashes());
  if (next.runs_alone()) is_alone_ = true;
  return true;
}

void conversation::begin_tasks() {
  if (std::exchange(is_beginning_, true)) return;  // a task has ended at once: the loop below goes on
  while (!waiting_.empty() && try_begin(waiting_.front().number)) {
    const task next = std::move(waiting_.front());
    waiting_.pop_front();
    const bool is_given_up = missed_.is_given_up(next.number) && place_of(next.number).may_be_given_up;
    is_given_up ? give_up(next.number) : next.work(finish{*this, next.number});
  }
  is_beginning_ = false;
}

void conversation::give_up(std::uint64_t number) {
  const std::size_t requests = place_of(number).hashes().size();
  if (place_of(number).writes()) missed_.note_missed_write();
  finish{*this, number}([requests](reply_writer to) {
    for (std::size_t i = 0; i < requests; ++i)
      to.error(
          "CLUSTERDOWN the chain did not answer an earlier request, so this one was not tried, and nothing was "
          "changed: see `artillery status`");
  });
}

void conversation::note_outcome(std::uint64_t number, std::error_code outcome) {
  const bool writes = place_of(number).writes();
  if (!outcome && writes) missed_.note_confirmed_write();
  if (!outcome || !is_missed_answer(outcome)) return;
  if (writes) missed_.note_missed_write();
  // With many chains, the requests that wait may be for other ones.
  if (!service_.has_many_chains()) missed_.give_up_before(first_place_ + places_.size());
}

void conversation::ended(std::uint64_t number) {
  const place& done = place_of(number);
  held_ -= done.held;
  if (done.what == effect::reads) --reading_;
  if (done.what == effect::writes) writing_.remove(number);
  puts_in_runs_ -= done.hashes_of_run.size();
  if (done.runs_alone()) is_alone_ = false;
  const bool was_first = number == first_place_;
  for (; !places_.empty() && !places_.front().text.empty(); places_.pop_front(), ++first_place_) {
    ready_ += places_.front().text;
    early_ -= places_.front().text.size();
  }
  if (places_.empty()) is_paused_ = false;
  begin_tasks();
  if (was_first) on_reply_();
}

}  // namespace tool::redis
