// A client's operations: queued, sent, retried, given up.
#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "base/codec/crc32c.hpp"
#include "replication/client/client_core.hpp"
#include "replication/mutant.hpp"

namespace artillery::replication {
namespace {

/// An attempt lasts longer each time, up to this many doublings. Repetition does not help a chain that has stopped.
constexpr std::uint32_t attempt_doublings_max = 4;

/// Pause before a client without writes checks whether writes are answered again.
constexpr duration write_check_pause = std::chrono::seconds{1};

/// What a write counts among the bytes in flight: its bytes, and the overhead of its frame.
std::size_t weight_of(const write& what) noexcept {
  constexpr std::size_t overhead = 128;
  return what.key.size() + what.value.size() + overhead;
}

}  // namespace

// --- the user's calls ---

void client_core::read(request_id request, const bytes& key, const consistency& level, const routing& where,
                       const session_token& after, std::optional<time_point> deadline, time_point now,
                       client_effects& out) {
  if (key.empty() || key.size() > key_size_max) return out.answer(request, errc::invalid_argument, read_result{});
  if (queued_ >= config_.queue_max) return out.answer(request, errc::would_overflow, read_result{});
  operation op;
  op.key = request;
  op.is_read = true;
  op.object = key;
  op.level = level;
  op.where = where;
  op.after = after;
  op.deadline = deadline;
  submit(std::move(op), now, out);
}

void client_core::write(request_id request, const replication::write& what, std::optional<time_point> deadline,
                        time_point now, client_effects& out, acknowledgement ack) {
  if (what.key.empty() || what.key.size() > key_size_max) {
    return out.answer(request, errc::invalid_argument, write_result{});
  }
  if (is_too_large(what)) return out.answer(request, errc::too_large, write_result{});
  if (queued_ >= config_.queue_max) return out.answer(request, errc::would_overflow, write_result{});
  operation op;
  op.key = request;
  op.object = what.key;
  op.what = what;
  op.ack = ack;
  op.checksum = detail::crc32c(what.value);
  op.deadline = deadline;
  submit(std::move(op), now, out);
}

void client_core::submit(operation&& op, time_point now, client_effects& out) {
  ARTILLERY_INVARIANT(op.key != session_request && !operations_.contains(op.key));
  op.rest = detail::backoff{{config_.retry_min, config_.retry_max}};
  op.asked_at = now;
  ++queued_;
  (op.is_read ? read_queue_ : write_queue_).push_back(op.key);
  operation& kept = operations_.insert(std::move(op));
  if (finds_only_other_clusters()) return refuse(kept, errc::wrong_cluster, out);
  if (kept.deadline) arm(kept, *kept.deadline);
  pump(now, out);
}

std::vector<client_core::open_write> client_core::open_writes() const {
  std::vector<open_write> all;
  for (const operation& op : operations_) {
    if (!op.is_read && !op.is_encoded) all.push_back({op.key, op.what, op.deadline});
  }
  std::sort(all.begin(), all.end(), [](const open_write& a, const open_write& b) { return a.request < b.request; });
  return all;
}

void client_core::cancel(request_id request, time_point now, client_effects& out) {
  finish(request);
  pump(now, out);
}

// --- sending ---

void client_core::pump(time_point now, client_effects& out) {
  pump_reads(now, out);
  pump_writes(now, out);
}

void client_core::pump_reads(time_point now, client_effects& out) {
  if (view_.epoch == 0) return;
  while (!read_queue_.empty() && reads_in_flight_ < config_.reads_in_flight_max + polls_) {
    operation* op = operations_.find(read_queue_.front());
    read_queue_.pop_front();
    if (op == nullptr || op->state != phase::queued) continue;
    --queued_;
    ++reads_in_flight_;
    send_read(*op, now, out);
  }
}

bool client_core::has_room(const operation& write) const noexcept {
  return write_bytes_in_flight_ == 0 ||
         write_bytes_in_flight_ + weight_of(write.what) <= config_.write_bytes_in_flight_max;
}

void client_core::become(operation& op, phase next) noexcept {
  if (!op.is_read && op.state == phase::sent) write_bytes_in_flight_ -= weight_of(op.what);
  if (!op.is_read && next == phase::sent) write_bytes_in_flight_ += weight_of(op.what);
  op.state = next;
}

void client_core::pump_writes(time_point now, client_effects& out) {
  // Do this first, whatever else waits: `next_deadline` relies on it.
  if (wants_session(now)) open_session(now, out);
  while (!unsent_.empty()) {
    operation* op = operations_.find(unsent_.front());
    const bool waits = op != nullptr && !op->is_read && op->state == phase::parked;
    if (waits && !has_room(*op)) return;
    unsent_.pop_front();
    if (waits) send_write(*op, now, out);
  }
  if (write_queue_.empty() || session_state_ != session_state::open) return;
  while (!write_queue_.empty() && writer()->link.can_send() && next_number_ - lowest_ < writes_at_once()) {
    operation* op = operations_.find(write_queue_.front());
    const bool waits = op != nullptr && op->state == phase::queued;
    if (waits && op->is_encoded && writer()->here.version < stream_version_with_plans) {
      refuse(*op, errc::unsupported_version, out);
      continue;
    }
    if (waits && !op->is_encoded && is_too_large(op->what)) {  // it was queued before the limit was known
      refuse(*op, errc::too_large, out);
      continue;
    }
    if (waits && !has_room(*op)) return;
    write_queue_.pop_front();
    if (!waits) continue;
    --queued_;
    ++writes_in_flight_;
    op->session = session_;
    op->number = next_number_++;
    settled_.push_back(false);
    send_write(*op, now, out);
  }
}

void client_core::send_read(operation& op, time_point now, client_effects& out) {
  if (op.has_answers) {
    op.state = phase::parked;  // it no longer counts as queued
    return end_poll(op, out);
  }
  if (op.where.what() == routing::kind::nearest || op.where.what() == routing::kind::tagged)
    measure_round_trips(now, out);
  peer* to = route(op);
  if (to == nullptr) {
    op.state = phase::parked;  // also if it is refused: it no longer counts as queued
    if (is_unsupported(op)) return refuse(op, errc::unsupported_version, out);
    if (!is_unlisted(op)) return;
    // The replica may have joined since. A client without other requests would not learn of that, so ask.
    doubt_view(now, out);
    op.state = phase::resting;
    return arm(op, now + op.rest.next(random_));
  }
  sent(op, *to, now);
  if (op.is_poll)
    to->here.has_polled = true;
  else
    op.place = ++to->here.reads_asked;
  encode(scratch_, view_.epoch,
         read_request{
             .request = op.key, .level = op.level, .after = op.after, .key = op.object, .is_query = op.is_encoded});
  send(*to, out);
}

void client_core::send_write(operation& op, time_point now, client_effects& out) {
  const peer* const to = writer();
  become(op, phase::parked);
  if (to == nullptr || !to->link.can_send()) return;
  const bool knows_plans = to->here.version >= stream_version_with_plans;
  if (op.is_encoded && !knows_plans) return;  // it waits for another head, until its deadline
  if (!has_room(op)) return unsent_.push_back(op.key);
  sent(op, *to, now);
  if (mutant(mutation::retry_is_new_request) && op.attempts > 1 && op.session == session_) {
    settle(op.session, op.number);
    op.number = next_number_++;
    settled_.push_back(false);
  }
  const std::uint64_t lowest = op.session == session_ ? lowest_ : op.number;
  write_request request{.request = op.key,
                        .what = op.is_encoded                      ? write_request::kind::plan
                                : op.what.what == write::kind::put ? write_request::kind::put
                                                                   : write_request::kind::erase,
                        .session = op.session,
                        .number = op.number,
                        .lowest = lowest,
                        .when = op.what.when,
                        .key = op.object,
                        .value = op.what.value,
                        .checksum = op.checksum,
                        .is_acked_by_head = knows_plans && op.ack == acknowledgement::head};
  encode(scratch_, view_.epoch, request);
  send(*to, out);
}

void client_core::sent(operation& op, const peer& to, time_point now) {
  if (op.attempts > 0) ++counters_.retries;
  become(op, phase::sent);
  op.stream = to.link.number();
  const duration patience = config_.attempt_timeout * (1 << std::min(op.attempts, attempt_doublings_max));
  ++op.attempts;
  op.waits = 0;
  if (op.is_poll) {
    op.act_at = time_point::max();  // the replica answers it as long as the link holds
    return;
  }
  arm(op, now + patience);
}

// --- answers ---

void client_core::read_answered(peer& from, const bytes& frame, time_point now, client_effects& out) {
  const auto reply = decode_read_reply(frame);
  if (!reply) return malformed(from, now, out);
  operation* op = operations_.find(reply->request);
  if (op == nullptr || !op->is_poll) ++from.here.reads_answered;
  if (op == nullptr || !op->is_read) return;  // answered already, by an earlier attempt
  if (op->is_encoded && reply->status == reply_status::ok) return malformed(from, now, out);
  if (reply->result.found() && detail::crc32c(*reply->result.value) != reply->checksum) {
    ++counters_.checksum_mismatches;
    return drop(from, now, out);
  }
  if (reply->status != reply_status::ok) return refused(*op, reply->status, from, now, out);
  ++counters_.reads;
  doubts_view_ = false;
  if (reply->result.local) ++counters_.local_reads;
  finish(reply->request);
  out.answer(reply->request, {}, reply->result);
  pump(now, out);
}

void client_core::write_answered(peer& from, const bytes& frame, time_point now, client_effects& out) {
  const auto reply = decode_write_reply(frame);
  if (!reply) return malformed(from, now, out);
  if (reply->request == session_request) {
    if (from.link.number() != session_stream_) return;
    if (reply->status == reply_status::stale_epoch || reply->status == reply_status::not_head) ask_view(from, out);
    if (reply->status == reply_status::not_head || reply->status == reply_status::unsettled) relay_failed(from);
    session_answered(*reply, now);
    if (reply->status == reply_status::invalid) refuse_writes(errc::invalid_argument, out);  // it may only read
    return pump(now, out);
  }
  if (reply->status == reply_status::ok) unanswered_since_.reset();  // even if the write was given up
  operation* op = operations_.find(reply->request);
  if (op == nullptr || op->is_read) return;
  if (reply->status != reply_status::ok) return refused(*op, reply->status, from, now, out);
  ++counters_.writes;
  doubts_view_ = false;
  session_rest_.reset();
  const bool is_plan = op->is_encoded;
  finish(reply->request);
  if (!is_plan) {
    out.answer(reply->request, {}, reply->result);
  } else if (reply->outcome.empty()) {  // a replica of an older release has dropped it
    out.answer(reply->request, errc::outcome_unknown, write_result{});
  } else {
    out.answer_plan(reply->request, reply->result, reply->outcome);
  }
  pump(now, out);
}

void client_core::refused(operation& op, reply_status status, const peer& from, time_point now, client_effects& out) {
  switch (status) {
    case reply_status::invalid:
      // Release 054ca21f cannot decode a transaction of more than 256 operations.
      if (!op.is_read && op.is_encoded && !op.has_stray && from.here.version < stream_version_with_large_records) {
        refuse(op, errc::unsupported_version, out);
        return pump(now, out);
      }
      [[fallthrough]];
    case reply_status::too_large:
    case reply_status::full:
    case reply_status::token_void:
      // Every attempt gets this answer, unless the limit has changed. Then a stray attempt may still be accepted.
      refuse(op, op.has_stray ? make_error_code(errc::outcome_unknown) : to_error(status), out);
      return pump(now, out);
    case reply_status::unknown_session:
      // Ignore this if the write is queued again: the answer is to an attempt in an earlier session.
      if (!op.is_read && op.number != 0) return session_gone(op, now, out);
      break;
    case reply_status::busy: ++counters_.refused_busy; break;
    case reply_status::unsettled:
      op.has_stray = true;  // this very attempt may have been accepted, and only a repetition can tell
      [[fallthrough]];
    case reply_status::not_head:
      if (op.is_read) return only_head_knows(op, now, out);
      relay_failed(from);
      [[fallthrough]];
    default:
      // Where only the tail answers strong reads, the head has just confirmed that the token is not void.
      op.only_head_knows = false;
      ask_view(from, out);
      doubt_view(now, out);
      break;
  }
  // The answer concerns only this attempt. An earlier one may still be accepted.
  if (op.state != phase::sent) return;
  become(op, phase::resting);
  arm(op, now + op.rest.next(random_));
}

/// Ends an operation, since no further attempt would change the answer.
void client_core::refuse(operation& op, std::error_code error, client_effects& out) {
  const request_id request = op.key;
  const bool is_read = op.is_read;
  finish(request);
  if (is_read) return out.answer(request, error, read_result{});
  out.answer(request, error, write_result{});
}

void client_core::refuse_writes(std::error_code error, client_effects& out) {
  std::vector<request_id> writes;
  for (const operation& each : operations_) {
    if (!each.is_read) writes.push_back(each.key);
  }
  for (const request_id each : writes) refuse(*operations_.find(each), error, out);
}

/// The token has seen uncommitted records of an earlier epoch. A read that names a replica is not sent to another one.
void client_core::only_head_knows(operation& op, time_point now, client_effects& out) {
  if (op.where.what() == routing::kind::replica) {
    const request_id request = op.key;
    finish(request);
    out.answer(request, errc::not_head, read_result{});
    return pump(now, out);
  }
  op.only_head_knows = true;
  if (op.state == phase::sent) send_read(op, now, out);
}

void client_core::session_gone(operation& op, time_point now, client_effects& out) {
  if (op.session == session_ && session_state_ == session_state::open) {
    session_state_ = session_state::none;
    // If there are more clients than sessions, they end each other's sessions. Growing pauses let one complete its
    // writes.
    session_act_at_ = now + session_rest_.next(random_);
  }
  // An attempt without an answer may have been accepted before the session ended. There is no way left to find out.
  if (op.has_stray && !mutant(mutation::resends_after_session)) {
    ++counters_.outcomes_unknown;
    const request_id request = op.key;
    finish(request);
    out.answer(request, errc::outcome_unknown, write_result{});
    return pump(now, out);
  }
  op.number = 0;
  op.attempts = 0;
  op.has_stray = false;
  become(op, phase::queued);
  --writes_in_flight_;
  ++queued_;
  write_queue_.push_front(op.key);
  pump(now, out);
}

// --- time and trouble ---

void client_core::requeue(operation& op) {
  if (!op.is_read) {
    op.has_stray = true;
    become(op, phase::parked);  // until the head's link opens again
    return;
  }
  op.state = phase::queued;
  --reads_in_flight_;
  ++queued_;
  read_queue_.push_front(op.key);
}

void client_core::unpark(time_point now, client_effects& out) {
  unsent_.clear();
  std::vector<operation*> writes;
  for (operation& op : operations_) {
    if (op.state != phase::parked) continue;
    if (op.is_read) {
      requeue(op);
    } else {
      writes.push_back(&op);
    }
  }
  std::sort(writes.begin(), writes.end(), [](const operation* a, const operation* b) { return a->number < b->number; });
  for (operation* op : writes) send_write(*op, now, out);
  pump(now, out);
}

void client_core::act(operation& op, time_point now, client_effects& out) {
  if (op.deadline && *op.deadline <= now) {
    if (!op.is_read) checks_writes_at_ = now + write_check_pause;
    return give_up(op, out);
  }
  if (op.act_at > now) return;
  op.act_at = time_point::max();
  if (op.state != phase::sent && op.state != phase::resting) return;
  if (op.state == phase::sent) {
    const auto due = op.is_read ? answer_due_at(op) : std::nullopt;
    if (due && *due > now) return arm(op, *due);
    doubt_view(now, out);
    if (!op.is_read) return wait_on(op, now);
  }
  if (op.is_read) return send_read(op, now, out);
  send_write(op, now, out);
}

/// While its link holds, the head has the write or is receiving it, and will answer there. Another copy would only
/// arrive behind the first.
void client_core::wait_on(operation& write, time_point now) {
  write.waits = std::min(write.waits + 1, attempt_doublings_max);
  arm(write, now + config_.attempt_timeout * (1 << write.waits));
}

void client_core::arm(operation& op, time_point when) {
  const auto later = [](const alarm& a, const alarm& b) { return a.when > b.when; };
  constexpr std::size_t slack = 64;
  if (alarms_.size() > 4 * operations_.size() + slack) {
    // Each operation needs alarms for its deadline and its `act_at`. All other alarms are obsolete.
    alarms_.clear();
    for (const operation& each : operations_) {
      if (each.deadline) alarms_.push_back({*each.deadline, each.key});
      if (each.act_at != time_point::max()) alarms_.push_back({each.act_at, each.key});
    }
    std::make_heap(alarms_.begin(), alarms_.end(), later);
  }
  if (!op.deadline || when != *op.deadline) op.act_at = when;
  alarms_.push_back({when, op.key});
  std::push_heap(alarms_.begin(), alarms_.end(), later);
}

void client_core::give_up(operation& op, client_effects& out) {
  const request_id request = op.key;
  const bool is_read = op.is_read;
  // A resting operation was refused in its last attempt. An earlier attempt is open only if a link ended before its
  // answer.
  const bool is_refused = op.state == phase::resting && !op.has_stray;
  const bool may_have_happened = op.number != 0 && !is_refused && !mutant(mutation::unknown_said_as_failed);
  if (!is_read && !unanswered_since_) unanswered_since_ = op.asked_at;
  finish(request);
  ++(may_have_happened ? counters_.outcomes_unknown : counters_.timed_out);
  if (is_read) return out.answer(request, errc::timed_out, read_result{});
  out.answer(request, may_have_happened ? errc::outcome_unknown : errc::timed_out, write_result{});
}

void client_core::finish(request_id request) {
  operation* op = operations_.find(request);
  if (op == nullptr) return;
  if (op->state == phase::queued) {
    --queued_;
  } else {
    --(op->is_read ? reads_in_flight_ : writes_in_flight_);
    become(*op, phase::resting);  // no longer in flight
  }
  if (op->number != 0) settle(op->session, op->number);
  if (op->is_poll) --polls_;
  const bool is_read = op->is_read;
  operations_.erase(request);
  tidy(is_read ? read_queue_ : write_queue_, is_read);
}

void client_core::settle(std::uint64_t session, std::uint64_t number) {
  if (session != session_ || number < lowest_) return;
  settled_[static_cast<std::size_t>(number - lowest_)] = true;
  while (!settled_.empty() && settled_.front()) {
    settled_.pop_front();
    ++lowest_;
  }
}

void client_core::tidy(std::deque<request_id>& queue, bool of_reads) {
  constexpr std::size_t slack = 64;
  if (queue.size() <= 2 * queued_ + slack) return;
  std::erase_if(queue, [&](request_id request) {
    const operation* op = operations_.find(request);
    return op == nullptr || op->state != phase::queued || op->is_read != of_reads;
  });
}

}  // namespace artillery::replication
