#include "replication/store/trim_schedule.hpp"

#include <algorithm>

namespace artillery::replication {

void trim_schedule::observe(const store_usage& usage, std::uint64_t last, time_point now) noexcept {
  const bool had_many = usage_.objects > few_objects;
  usage_ = usage;
  last_ = last;
  peak_ = std::max(peak_, usage.bytes);
  const std::size_t freed = peak_ - usage.bytes;
  if (freed < freed_bytes_min) return;
  if (!settled_at_) begin_settling(now);
  if (step_at_ || is_overdue_ || freed < step_bytes || (is_slow_ && usage.objects > few_objects)) return;
  // This trim is long, and a busy chain would drop the replica. Let the last erases end first.
  is_overdue_ = is_slow_ && had_many;
  if (is_overdue_) return begin_settling(now);
  step_at_ = now;
}

bool trim_schedule::expire(time_point now) noexcept {
  // With few objects, the rest of the program's heap makes a trim slow. Small erases do not justify that.
  const bool can_wait = usage_.objects > few_objects || peak_ - usage_.bytes >= freed_bytes_min;
  if (step_at_) {
    step_at_.reset();
    begin_settling(now);
  } else if (!settled_at_ || now < *settled_at_) {
    return false;
  } else if (is_slow_ && can_wait && !is_overdue_ && last_ - last_before_settling_ >= quiet_records) {
    begin_settling(now);
    return false;
  } else {
    settled_at_.reset();
  }
  peak_ = usage_.bytes;
  is_overdue_ = false;
  return true;
}

void trim_schedule::begin_settling(time_point now) noexcept {
  settled_at_ = now + settling;
  last_before_settling_ = last_;
}

}  // namespace artillery::replication
