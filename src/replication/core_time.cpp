// What a replica does when time passes, and after each batch of inputs.
#include <algorithm>

#include "replication/core.hpp"

namespace artillery::replication {

void core::expire(const step_context& at) {
  if (!untaken_.frames.empty() && untaken_.again_at <= at.now) store_ready(at);
  tend_view(at);
  if (has_successor()) tend(successor_, at);
  if (has_tail_link()) tend(to_tail_, at);
  reach_learners(at);
  ask_predecessor(at);
  // The predecessor probes this replica when it receives nothing, and it was pinged. If it is still silent, its machine
  // has failed.
  if (predecessor_ != 0 && predecessor_silent_at() <= at.now) drop(connection::stream(predecessor_), at);
  while (!ungreeted_.empty() && ungreeted_.front().since + config_.silence_max <= at.now) {
    drop(connection::stream(ungreeted_.front().number), at);
  }
  ask_silent_clients(at);
  tend_expiry(at);
  tend_watches(at);
  note_progress(at);
  // R15: after a restart, the replica must be able to tell that its last record was committed.
  if (const auto due = disk_.commit_note_at(commit_); due && *due <= at.now && disk_.notes_commit(commit_))
    keep(kept_committed{commit_}, at);
  static_cast<void>(disk_copy_.is_early(at.now));  // the deadline has passed; `flush` continues the copy
  for (const waiting_read& late : queries_.expire(at.now)) at.out.answer(late.who.request, errc::timed_out, {});
  for (const waiting_read& late : held_back_.expire(at.now)) at.out.answer(late.who.request, errc::timed_out, {});
}

void core::flush(const step_context& at, bool keeps_writes) {
  tend_promotion(at);
  tend_repair(at);
  tend_expiry(at);
  serve_held_back(at);
  tend_watches(at);
  ++flushes_;
  if (stills_.due()) ask_still(at);
  if (is_learner()) report_position(at);
  tend_disk_copy(at);
  tend_backup(at);
  trim_log(at);
  if (position_ == nowhere) return;
  spread_report(at);
  feed_learners(at);
  if (has_successor()) {
    if (!keeps_writes) send_records(at);
    tell_durable(at);
    if (queries_.due() && to_tail_.can_send()) {
      ++counters_.watermark_queries;
      encode(scratch_, epoch(), watermark_query{queries_.ask()});
      send(to_tail_.number(), at);
    }
  }
  if (is_tail()) tell_head(at);
  if (predecessor_ != 0 && (acked_ < commit_ || (managed_ && told_opened_ != tail_opened_))) {
    ++counters_.acks;
    acked_ = commit_;
    told_opened_ = tail_opened_;
    encode(scratch_, epoch(), watermark_ack{.watermark = commit_, .tail_opened = tail_opened_});
    send(predecessor_, at);
  }
  note_progress(at);
}

time_point core::predecessor_silent_at() const noexcept {
  return predecessor_heard_ + 2 * config_.silence_max;
}

std::optional<time_point> core::stops_at() const {
  std::optional<time_point> since = predecessor_gone_since_;
  const auto consider = [&since](time_point other) { since = since ? std::min(*since, other) : other; };
  if (has_successor() && successor_.down_since()) consider(*successor_.down_since());
  if (!log_.empty()) consider(std::max(log_.front().arrived, progress_at_));
  if (!since) return std::nullopt;
  return *since + config_.stopped_after;
}

void core::note_progress(const step_context& at) {
  if (position_ == nowhere) return;
  const auto stops = stops_at();
  const bool stopped = fenced_ || (stops && *stops <= at.now);
  if (stopped == stopped_) return;
  stopped_ = stopped;
  const bool above = predecessor_gone_since_ && (is_tail() || (successor_.open() && log_.empty()));
  // A replica that is the whole chain waits only for itself: for its gate.
  const bool is_alone = view_.replicas.size() == 1;
  const std::size_t other = is_alone ? position_ : above || is_tail() ? position_ - 1 : position_ + 1;
  at.out.deliver(
      {stopped ? event::kind::chain_stopped : event::kind::chain_resumed, epoch(), view_.replicas[other].id});
}

std::optional<time_point> core::next_deadline() const {
  std::optional<time_point> next = queries_.next_deadline();
  const auto consider = [&next](std::optional<time_point> when) {
    if (when) next = next ? std::min(*next, *when) : *when;
  };
  consider(held_back_.next_deadline());
  consider(watches_.next_deadline());
  consider(expiry_due_at());
  if (!untaken_.frames.empty()) consider(untaken_.again_at);
  consider(next_view_deadline());
  consider(disk_copy_.waits_until());
  consider(disk_.commit_note_at(commit_));
  if (has_successor()) consider(successor_.next_deadline(true));
  if (has_tail_link()) consider(to_tail_.next_deadline(true));
  for (const learner_feed& feed : feeds_) {
    if (!feed.is_reached && feed.stream != 0) consider(feed.path.next_deadline(true));
  }
  if (predecessor_ != 0) consider(predecessor_silent_at());
  consider(asks_predecessor_at());
  if (clients_ > 0) consider(clients_asked_at_);
  if (!ungreeted_.empty()) consider(ungreeted_.front().since + config_.silence_max);
  if (position_ != nowhere && !stopped_) consider(stops_at());
  return next;
}

}  // namespace artillery::replication
