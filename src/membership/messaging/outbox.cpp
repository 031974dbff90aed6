#include "membership/messaging/outbox.hpp"

#include <algorithm>
#include <utility>

#include "membership/knobs.hpp"
#include "membership/mutant.hpp"

namespace artillery::membership {
namespace {

send_load load_of(const waiting_message& m) noexcept {
  return m.is_excess ? send_load{.excess = 1} : send_load{.count = 1, .bytes = m.payload.size()};
}

/// A limit that several users share, in multiples of the limits for one topic.
struct shared_limit {
  std::size_t total;
  std::size_t reserve;  ///< only for small users
};

/// A user may take as much as it leaves free, beside the reserve. A small user, which has one message or a sixteenth of
/// the limit for a topic, may take all that is left. So users that are stuck block others only if there are dozens.
/// `own` is a part of `all`.
bool is_within_share(const send_load& own, const send_load& all, const send_load& added, shared_limit shared,
                     const config& limits) noexcept {
  const auto fits = [&](std::size_t send_load::* unit, std::size_t of_topic) {
    const std::size_t limit = std::min(of_topic, SIZE_MAX / 4 / total_limit_factor);
    const std::size_t wanted = own.*unit + added.*unit;
    const bool is_small = own.messages() == 0 || wanted <= limit / 16 || mutant(mutation::takes_whole_budget);
    const std::size_t left_free = is_small ? 0 : wanted + limit * shared.reserve;
    return added.*unit == 0 || all.*unit + added.*unit + left_free <= limit * shared.total;
  };
  const bool has_too_many = !fits(&send_load::count, knobs::messages_max.value(limits.messages_max));
  const bool has_long_line = !fits(&send_load::excess, knobs::messages_excess_max.value());
  return !knobs::messages_max.reached_if(has_too_many) && fits(&send_load::bytes, limits.messages_bytes_max) &&
         !knobs::messages_excess_max.reached_if(has_long_line);
}

}  // namespace

send_load& send_load::operator+=(const send_load& other) noexcept {
  return *this = {count + other.count, bytes + other.bytes, excess + other.excess};
}

send_load& send_load::operator-=(const send_load& other) noexcept {
  return *this = {count - other.count, bytes - other.bytes, excess - other.excess};
}

bool outbox::has_room(const waiting_message& what, const send_load& total, const config& limits) const {
  const auto known = topics_.find(what.topic);
  send_load of_topic = known == topics_.end() ? send_load{} : known->second.load;
  if (what.question != 0) of_topic = answers_.load;
  const send_load added = load_of(what);
  const bool fits_member = is_within_share(of_topic, load_, added, {member_limit_factor, 0}, limits);
  return (fits_member || mutant(mutation::takes_whole_budget)) &&
         is_within_share(of_topic.messages() == 0 ? of_topic : load_, total, added, {total_limit_factor, 3}, limits);
}

outbox::topic_state& outbox::topic_of(const waiting_message& m) {
  return m.question == 0 ? topics_[m.topic] : answers_;
}

void outbox::add(waiting_message&& what) {
  what.order = ++last_order_;
  load_ += load_of(what);
  topic_of(what).load += load_of(what);
  expires_at_ = std::min(expires_at_.value_or(what.deadline), what.deadline);
  queued_.push_back(std::move(what));
}

// ---- rounds ----

bool outbox::advance(const step_context& step) {
  if (has_expired(expires_at_, step.now)) expire(step);
  if (has_expired(next_round_at_, step.now)) request_round();
  const bool has_all_receipts = in_flight_.empty() && (queued_.empty() || queued_.front().number == 0);
  if (is_round_due_ && has_all_receipts) begin_round();
  park_refused_topics();
  return !in_flight_.empty() || !queued_.empty();
}

const waiting_message* outbox::next() {
  park_refused_topics();
  if (queued_.empty()) return nullptr;
  waiting_message& m = queued_.front();
  if (m.number == 0 && is_round_due_) return nullptr;
  const std::uint64_t number = m.number == 0 ? last_number_ + 1 : m.number;
  if (!in_flight_.empty() && (number - in_flight_.front().number >= window_ ||
                              knobs::message_bytes_unheard_max.is_exceeded_by(bytes_in_flight_ + m.payload.size()))) {
    return nullptr;
  }
  if (m.number == 0) m.number = ++last_number_;
  ++m.said;
  bytes_in_flight_ += m.payload.size();
  in_flight_.splice(in_flight_.end(), queued_, queued_.begin());
  return &m;
}

void outbox::park_refused_topics() {
  while (!parked_.empty() && !queued_.empty() && queued_.front().number == 0 &&
         topic_of(queued_.front()).refused_in == round_) {
    park_first(queued_);
  }
}

void outbox::park_first(message_list& from) {
  from.front().was_parked = true;
  parked_.splice(parked_.end(), from, from.begin());
}

void outbox::request_round() noexcept {
  is_round_due_ = true;
  next_round_at_.reset();
}

void outbox::begin_round() {
  const auto is_earlier = [](const waiting_message& a, const waiting_message& b) { return a.order < b.order; };
  if (!parked_.empty()) window_ = 1;
  parked_.sort(is_earlier);
  queued_.merge(parked_, is_earlier);
  round_ = last_number_ + 1;
  is_round_due_ = false;
  next_round_at_.reset();
}

void outbox::on_stream_lost() {
  queued_.splice(queued_.begin(), in_flight_);
  bytes_in_flight_ = 0;
}

// ---- results ----

void outbox::on_receipt(const receipt& m, const step_context& step) {
  // Receipts arrive in order. The message may have expired meanwhile.
  waiting_message* first = !in_flight_.empty() && in_flight_.front().number == m.number ? &in_flight_.front() : nullptr;
  switch (m.verdict) {
    case verdict::taken:
      while (!in_flight_.empty() && in_flight_.front().number <= m.number) {
        finish(in_flight_, in_flight_.begin(), {}, step);
        window_ = std::min(window_ + 1, message_window);
      }
      return;
    case verdict::no_room:
      // `has_room` may be lost. The receiver keeps this node's place in its line for `stream_timeout`.
      run_timer_if(true, next_round_at_, step.now + step.settings.stream_timeout * 3 / 10);
      if (first == nullptr) return;
      first->number = first->said = 0;
      topic_of(*first).refused_in = round_;
      bytes_in_flight_ -= first->payload.size();
      return park_first(in_flight_);
    case verdict::has_room:
      if (m.number == round_) request_round();
      return;
    case verdict::not_addressee:
      if (first == nullptr) return;
      return finish(in_flight_, in_flight_.begin(), first->said > 1 ? errc::outcome_unknown : errc::unknown_member,
                    step);
    case verdict::renumber:
      on_stream_lost();
      for (waiting_message& each : queued_) each.number = 0;
      last_number_ = m.highest;
      return begin_round();
    case verdict::unknown_sender: return;
  }
}

void outbox::expire(const step_context& step) {
  earliest_deadline next;
  const auto error_of = [&](const waiting_message& m) -> std::error_code {
    if (m.deadline <= step.now) return m.was_parked && m.said == 0 ? errc::receiver_full : errc::timed_out;
    next.add(m.deadline);
    return {};
  };
  fail_if(error_of, step);
  expires_at_ = next.value();
}

void outbox::fail_if(const std::function<std::error_code(const waiting_message&)>& error_of, const step_context& step) {
  for (message_list* list : {&parked_, &in_flight_, &queued_}) {
    for (auto next = list->begin(); next != list->end();) {
      const auto each = next++;
      if (const std::error_code error = error_of(*each)) finish(*list, each, error, step);
    }
  }
}

void outbox::finish(message_list& from, message_list::iterator which, std::error_code error, const step_context& step) {
  if (which->call != 0) step.notices.emplace_back(finished_call{which->call, error});
  if (&from == &in_flight_) bytes_in_flight_ -= which->payload.size();
  load_ -= load_of(*which);
  const send_load& rest = topic_of(*which).load -= load_of(*which);
  if (rest.messages() == 0 && which->question == 0) topics_.erase(which->topic);
  from.erase(which);
  if (empty()) expires_at_.reset();
}

// ---- timers ----

void outbox::add_deadlines(earliest_deadline& first) const noexcept {
  first.add(expires_at_);
  if (!parked_.empty()) first.add(next_round_at_);
}

void outbox::postpone(duration by) noexcept {
  postpone_timer(expires_at_, by);
  postpone_timer(next_round_at_, by);
  for (message_list* list : {&parked_, &in_flight_, &queued_}) {
    for (waiting_message& m : *list) m.deadline += by;
  }
}

void outbox::hash(detail::state_hash& into, time_point now) const {
  into.add(last_number_).add(round_).add(window_).add(is_round_due_).add(next_round_at_.has_value());
  if (next_round_at_) into.add(*next_round_at_, now);
  for (const message_list* list : {&parked_, &in_flight_, &queued_}) {
    into.add(list->size());
    for (const waiting_message& m : *list) into.add(m.order).add(m.number).add(m.deadline, now).add(m.said);
  }
}

}  // namespace artillery::membership
