#include "replication/model/lock_holder.hpp"

#include <algorithm>

#include "replication/mutant.hpp"

namespace artillery::replication {

std::optional<query> lock_holder::advance(time_point open_until, time_point now) {
  if (!loss_ && now >= open_until) loss_ = {lock_loss::reason::session_ended, now};
  if (loss_) return std::nullopt;
  stop_at_ = mutant(mutation::grace_outlasts_lock) ? open_until - duration{1} : open_until - grace_;
  if (now >= stop_at_) loss_ = {lock_loss::reason::not_renewed, stop_at_ + grace_};
  if (loss_ || is_asking_ || (!watch_after_ && now < read_at_)) return std::nullopt;
  is_asking_ = true;
  if (watch_after_) return query{.what = query::kind::changes, .range = key_range::only(key_), .after = *watch_after_};
  read_at_ = now + read_interval;
  return query{.keys = {key_}};
}

void lock_holder::on_answer(std::error_code error, const query_result& result, time_point now) {
  if (error && mutant(mutation::holder_misses_loss)) return;
  is_asking_ = false;
  if (loss_) return;
  const bool was_watch = std::exchange(watch_after_, std::nullopt).has_value();
  if (error || result.refusal) return;
  was_watch ? on_changes(result, now) : on_read(result.found, now);
}

void lock_holder::on_read(const objects_result& found, time_point now) {
  if (found.objects.empty()) return;
  const entry& lock = found.objects.front();
  if (lock.found() && lock.version == token_ && lock.session == session_)
    watch_after_ = found.as_of;
  else
    loss_ = {lock_loss::reason::object_changed, now};
}

void lock_holder::on_changes(const query_result& result, time_point now) {
  if (result.changes.empty()) {
    watch_after_ = result.found.as_of;
    return;
  }
  const bool has_expired = result.changes.front().what == change::kind::expire;
  loss_ = {has_expired ? lock_loss::reason::session_ended : lock_loss::reason::object_changed, now};
}

std::optional<time_point> lock_holder::next_deadline() const noexcept {
  if (loss_) return std::nullopt;
  return is_asking_ ? stop_at_ : std::min(stop_at_, read_at_);
}

}  // namespace artillery::replication
