#include "replication/chain/write_gathering.hpp"

#include <algorithm>
#include <chrono>

namespace artillery::replication {

namespace {

constexpr duration writers_wait_max = std::chrono::milliseconds{1};
/// Half the shortest usual heartbeat interval, since the head's answers to probes wait, too.
constexpr duration lateness_max = std::chrono::milliseconds{25};
/// A larger batch would gain little. And on a narrow link, commits are late because of their bytes.
constexpr std::size_t ample_batch_records = 64;
constexpr std::size_t ample_batch_weight = std::size_t{64} << 10U;
/// On a saturated host, a longer wait fills the batch. The lateness is then only a small part of the time in queues,
/// since the fastest commit meets them, too.
constexpr std::size_t busy_writers = 48;
constexpr duration busy_lateness = std::chrono::microseconds{750};
constexpr int busy_wait_factor = 5;
/// The time of the fastest commit rises by 1 ms per second, so that it follows a link that has become longer.
constexpr int fastest_commit_aging = 1000;

}  // namespace

bool write_gathering::holds(const open_records& open, duration sync_takes, time_point now) noexcept {
  time_commit(open, now);
  writers_ = std::max(writers_, open.count);
  const auto waiting = static_cast<std::size_t>(
      std::min<std::uint64_t>(open.last_seq - std::min(open.last_seq, passed_seq_), open.count));
  if (waiting != 0) {
    const bool is_behind = waiting < open.count;
    const time_point writers_until = now + std::min(sync_takes / 2, writers_wait_max);
    if (!batch_) batch_ = batch{writers_until, is_behind ? now + queue_wait() : now};
    // The clients of the batch ahead have just got their answers.
    if (batch_->is_behind && !is_behind) batch_->writers_until = writers_until;
    batch_->is_behind = is_behind;

    const bool is_small = waiting < ample_batch_records && waiting * (open.weight / open.count) < ample_batch_weight;
    until_ = waiting < writers_ ? std::max(batch_->writers_until, is_small ? batch_->queue_until : now) : now;
    if (now < *until_) return true;
    if (waiting < writers_) writers_ = open.count;  // some clients have stopped writing
    if (!timed_) timed_ = timed_batch{open.last_seq, now};
  }
  passed_seq_ = open.last_seq;
  batch_.reset();
  until_.reset();
  return false;
}

duration write_gathering::queue_wait() const noexcept {
  const bool is_busy = writers_ >= busy_writers && lateness_ >= busy_lateness;
  return std::min(is_busy ? busy_wait_factor * lateness_ : lateness_, lateness_max);
}

void write_gathering::time_commit(const open_records& open, time_point now) noexcept {
  if (timed_ && timed_->last_seq > open.last_seq) timed_.reset();  // the log has begun again
  if (!timed_ || timed_->last_seq > open.last_seq - open.count) return;
  const duration took = now - timed_->passed_at;
  fastest_ = fastest_ ? std::min(took, *fastest_ + (now - timed_at_) / fastest_commit_aging) : took;
  lateness_ += (std::min(took - *fastest_, lateness_max) - lateness_) / 4;
  timed_at_ = now;
  timed_.reset();
}

}  // namespace artillery::replication
