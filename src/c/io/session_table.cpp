#include "c/io/session_table.hpp"

#include <algorithm>
#include <utility>

#include "artillery/replication/slots.hpp"
#include "c/results.hpp"

namespace artillery::c_api {

duration session_table::time_left(artillery_session number) const {
  const std::lock_guard lock{mutex_};
  const auto found = open_.find(number);
  return found == open_.end() ? duration{0} : std::max(found->second.session.open_until() - clock::now(), duration{0});
}

replication::lifetime session_table::lifetime_in(artillery_session number, std::string_view key) const {
  const std::lock_guard lock{mutex_};
  const auto found = open_.find(number);
  if (found == open_.end() || !found->second.session.is_open())
    throw refusal{ARTILLERY_SESSION_ENDED, static_result(ARTILLERY_SESSION_ENDED)->message};
  // The same chain would be enough. But a program could then work with some keys and fail with others.
  if (has_many_chains_ && replication::slot_of_key(key) != replication::slot_of_key(found->second.key.text()))
    throw refusal{ARTILLERY_INVALID_ARGUMENT,
                  "the cluster is sharded, so a key must be in the slot of its session: give it the same tag as the "
                  "key of the session or lock, such as {cart7}"};
  return replication::ends_with(found->second.session);
}

void session_table::begin_opening(artillery_session number, std::function<void()> give_up) {
  opening_.emplace(number, std::move(give_up));
}

void session_table::end_opening(artillery_session number, std::optional<entry> opened) {
  if (opened) {
    const std::lock_guard lock{mutex_};
    open_.emplace(number, *std::move(opened));
  }
  const bool was_abandoned = opening_.erase(number) == 0;
  if (was_abandoned) end_closing();
}

/// The opening may already have a session, so it counts as a closing until it has ended.
void session_table::abandon_opening(artillery_session number) {
  const auto found = opening_.extract(number);
  if (!found) return;
  ++closings_;
  found.mapped()();
}

void session_table::end_closing() {
  if (--closings_ != 0) return;
  for (const auto& next : std::exchange(after_closings_, {})) next();
}

session_table::entry* session_table::find(artillery_session number) {
  const auto found = open_.find(number);
  return found == open_.end() ? nullptr : &found->second;
}

replication::client_session session_table::take(artillery_session number) {
  const std::lock_guard lock{mutex_};
  auto found = open_.extract(number);
  return found ? std::move(found.mapped().session) : replication::client_session{};
}

void session_table::close(node& at, artillery_session number, const closed_handler& done) {
  abandon_opening(number);
  const entry* const found = find(number);
  if (found == nullptr || !found->token || !found->session.is_open()) return end(number, true, done);
  // The work has ended before this read. If the lock is still held, it was held during all of the work.
  auto compare = [this, number, token = *found->token, done](std::error_code error,
                                                             const replication::read_result& read) {
    end(number, error || read.version == token, done);
  };
  at.async_read(found->key, replication::strong, std::move(compare));
}

void session_table::end(artillery_session number, bool was_intact, const closed_handler& done) {
  replication::client_session session = take(number);
  if (session.is_open())
    return discard(std::move(session), [done, was_intact](std::error_code error) { done(error, was_intact); });
  // It has expired or will do so, usually in an outage. The caller need not wait for the chain.
  discard(std::move(session));
  done({}, false);
}

void session_table::discard(replication::client_session session, std::function<void(std::error_code)> done) {
  if (session.id() == replication::session_id::none) return;
  ++closings_;
  session.async_close([this, done = std::move(done)](std::error_code error) {
    if (done) done(error);
    end_closing();
  });
}

void session_table::close_all(std::function<void()> done) {
  while (!opening_.empty()) abandon_opening(opening_.begin()->first);
  while (!open_.empty()) discard(take(open_.begin()->first));
  if (done) is_closing() ? after_closings_.push_back(std::move(done)) : done();
}

}  // namespace artillery::c_api
