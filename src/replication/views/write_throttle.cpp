#include "replication/views/write_throttle.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace artillery::replication {

void write_throttle::update(const facts& seen, duration stall_after, time_point now) noexcept {
  // Writers do not wait longer for a learner that has caught up, and is still not promoted.
  constexpr duration promoted_within = std::chrono::seconds{5};
  const auto earned_by = [](std::uint64_t position) { return position - position / 4; };
  watch_progress(seen, stall_after, now);
  watch_writers(seen, now);
  review(seen, now);
  if (limit_ && seen.position > before_.position) *limit_ += earned_by(seen.position) - earned_by(before_.position);
  before_ = seen;
  deadline_.reset();

  is_needed_ = seen.falls_behind || (is_needed_ && !seen.has_recovered);
  if (limit_ && seen.is_near && !ends_at_) ends_at_ = now + promoted_within + seen.probation;
  if (!is_needed_ || !seen.is_healthy || has_stalled(now) || (ends_at_ && *ends_at_ <= now)) return limit_.reset();
  if (!floor_.is_known() || now < futile_until_) return limit_.reset();
  if (!limit_) limit_ = seen.commit;
  release_overdue(seen.commit, now);
  if (limit() >= seen.commit) return;
  if (seen.position >= seen.commit) return release_to_idle_learner(seen.commit, now);
  deadline_ = std::min({progress_at_ + stall_after, timed_until_, now + floor_.next_in()});
}

/// A stall suspends the throttling for as long again. So a learner that stalls by turns slows nobody in between.
void write_throttle::watch_progress(const facts& seen, duration stall_after, time_point now) noexcept {
  if (before_.position >= before_.commit) progress_at_ = confirmed_at_ = now;  // it had nothing to confirm
  const duration overdue = now - progress_at_ - stall_after;
  if (overdue >= duration{0}) suspended_until_ = std::max(suspended_until_, now + overdue + duration{1});
  // Parts count only while records follow them. Otherwise the writers would wait for the whole checkpoint.
  if (seen.position > before_.position || (seen.is_awaited && seen.parts > before_.parts))
    progress_at_ = confirmed_at_ = now;
  if (seen.is_awaited)
    progress_at_ = std::max(progress_at_, std::min(seen.receiving_at, confirmed_at_ + frame_time_max));
}

void write_throttle::watch_writers(const facts& seen, time_point now) noexcept {
  const std::optional<time_point> since = std::exchange(updated_at_, now);
  if (!since) return;
  const duration passed = std::max(now - *since, duration{0});
  if (const auto allowed = limit()) return floor_.advance(std::min(*allowed, seen.commit), passed);
  // Only the load that has put the learner behind counts, and not the quiet time before it.
  const bool was_level = !is_needed_ && before_.position >= before_.commit;
  if (was_level) floor_ = {};
  // A shard keeps at least 100 records per second, since other shards may already throttle the same writers.
  constexpr duration shared_interval_max = std::chrono::milliseconds{10};
  if (seen.shares_writers) floor_.limit_interval(shared_interval_max);
  floor_.measure(seen.commit - before_.commit, was_level ? duration{0} : passed);
}

/// Slowing is futile for a learner that takes less than half of the remaining writes.
void write_throttle::review(const facts& seen, time_point now) noexcept {
  // Throttling that cannot help is suspended for this long.
  constexpr duration retry_after = std::chrono::seconds{30};
  if (limit_ && now < reviewed_.at + frame_time_max) return;
  if (limit_ && 2 * (seen.position - reviewed_.position) < seen.commit - reviewed_.commit)
    futile_until_ = now + retry_after;
  reviewed_ = {seen.commit, seen.position, now};
}

/// The learner's later progress pays for these records, so that it still gains on the writers.
void write_throttle::release_overdue(std::uint64_t commit, time_point now) noexcept {
  if (timed_until_ <= now) overdue_ = timed_;
  if (limit() < timed_) return;
  timed_ = commit;
  timed_until_ = now + hold_period;
}

/// Releases the held records in small steps. All at once would bring a burst, and put the learner far behind again.
void write_throttle::release_to_idle_learner(std::uint64_t commit, time_point now) noexcept {
  constexpr std::uint64_t share = 16;
  if (release_at_ <= now) {
    limit_ = limit();
    *limit_ += (commit - *limit_) / share + 1;
    release_at_ = now + std::chrono::milliseconds{1};
  }
  deadline_ = release_at_;
}

/// Leaves out the times while no throttling is needed, so that they do not multiply the states of the explorer.
void write_throttle::hash(detail::state_hash& into, time_point now) const {
  into.add(is_needed_);
  if (!is_needed_) return;
  into.add(limit_.value_or(0)).add(deadline_, now).add(ends_at_, now).add(progress_at_, now);
  into.add(reviewed_.commit).add(reviewed_.position).add(reviewed_.at, now).add(std::max(futile_until_, now), now);
  floor_.hash(into);
  into.add(overdue_).add(timed_).add(timed_until_, now).add(confirmed_at_, now);
  into.add(std::max(suspended_until_, now), now).add(std::max(release_at_, now), now);
}

}  // namespace artillery::replication
