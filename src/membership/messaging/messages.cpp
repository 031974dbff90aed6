#include "membership/messaging/messages.hpp"

#include <algorithm>

#include "membership/mutant.hpp"
#include "membership/transport/datagram_room.hpp"

namespace artillery::membership {
namespace {

direct direct_to(const member_row& to, std::uint64_t number, std::uint64_t question, std::string topic, bytes payload,
                 const step_context& step) {
  return {.sender = step.self.name(),
          .boot = step.self.boot(),
          .addressee = to.tag(),
          .number = number,
          .question = question,
          .topic = std::move(topic),
          .payload = std::move(payload)};
}

/// Opens a stream to the member, or sends the waiting messages on it.
void send_waiting(peer_messages& with, const member_row& to, stream_table& streams, const step_context& step) {
  if (with.stream == 0) {
    if (with.retry_at && step.now < *with.retry_at) return;
    stream* const opened = streams.open(stream_purpose::messages, to.at(), step);
    with.retry_at.reset();
    if (opened == nullptr) with.retry_at = step.now + step.settings.gossip_interval;
    if (opened == nullptr) return;
    opened->who = to.key;
    with.stream = opened->number;
    return;
  }
  stream* by = streams.find(with.stream);
  if (!by->up) return;
  std::size_t unheard_bytes = 0;
  for (std::size_t i = 0; i < with.unheard; ++i) unheard_bytes += with.waiting[i].payload.size();
  while (with.unheard < with.waiting.size()) {
    waiting_message& next = with.waiting[with.unheard];
    unheard_bytes += next.payload.size();
    if (with.unheard > 0 && unheard_bytes > message_bytes_unheard_max) return;
    ++next.said;
    ++with.unheard;
    by->deadline = step.now + step.settings.stream_timeout;
    streams.send_direct(*by, direct_to(to, next.number, next.question, next.topic, next.payload, step), step);
  }
}

}  // namespace

std::size_t datagram_message_size_max(const config& config, std::string_view topic) noexcept {
  const std::size_t taken = detail::datagram_header_size + direct_overhead_max + topic.size();
  const std::size_t room = datagram_room(config);
  return room > taken ? room - taken : 0;
}

// ---- sending ----

messages::submission messages::submit(std::uint64_t call, const node_id& to, std::string topic, bytes payload,
                                      const send_options& how, datagram_channel& datagrams, const step_context& step) {
  if (topic.size() > topic_size_max || to == step.self.id()) return {errc::invalid_argument};
  const bool reliable = how.delivery == delivery::reliable;
  if (payload.size() > (reliable ? step.settings.message_size_max : datagram_message_size_max(step.settings, topic))) {
    return {errc::too_large};
  }
  const member_row* row = step.members.find(to);
  if (row == nullptr || !row->present()) return {errc::unknown_member};
  const std::size_t size = detail::datagram_header_size + direct_overhead_max + topic.size() + payload.size();
  const bool arrives = row->takes_datagrams() && size <= datagrams.room_to({row->at()}, step);
  submission result{.to = row->at(), .size = size};
  if (reliable || !arrives) {
    const auto error = post(*row,
                            {.call = reliable ? call : 0,
                             .number = 0,
                             .question = 0,
                             .topic = std::move(topic),
                             .payload = std::move(payload),
                             .deadline = step.now + std::max(how.timeout, duration::zero()),
                             .said = 0},
                            step);
    if (error) return {error};
  } else {
    datagrams.refill(step.now);
    if (!datagrams.budget().allows_events(step.settings.datagram_max)) return {errc::would_overflow};
    const std::uint64_t number = ++peer(to, row->standing.boot, step).datagrams_sent;
    result.datagram = direct_to(*row, number, 0, std::move(topic), std::move(payload), step);
  }
  if (!reliable) step.notices.emplace_back(finished_call{call, {}});
  ++step.counted.messages_sent;
  return result;
}

std::error_code messages::post(const member_row& row, waiting_message what, const step_context& step) {
  peer_messages& with = peer(row.key, row.standing.boot, step);
  const bool window_full =
      !with.waiting.empty() && with.frames_sent + 1 - with.waiting.front().number >= message_window;
  if (window_full || waiting_ >= step.settings.messages_max ||
      waiting_bytes_ + what.payload.size() > step.settings.messages_bytes_max) {
    return errc::would_overflow;
  }
  ++waiting_;
  may_be_busy_ = true;
  waiting_bytes_ += what.payload.size();
  what.number = ++with.frames_sent;
  with.waiting.push_back(std::move(what));
  return {};
}

void messages::poll(stream_table& streams, const step_context& step) {
  expire(step);
  for (const node_id& id : busy()) {
    peer_messages& with = *rows_.find(id);
    const member_row* row = step.members.find(id);
    if (row == nullptr || !row->present() || row->standing.boot != with.boot) {
      give_up(with, errc::unknown_member, step);
    }
    if (with.stream != 0 && streams.find(with.stream) == nullptr) {
      with.stream = 0;
      with.unheard = 0;
      with.retry_at =
          step.now + (mutant(mutation::no_message_retry) ? query_timeout_max : step.settings.gossip_interval);
    }
    if (!with.waiting.empty()) send_waiting(with, *row, streams, step);
  }
}

void messages::on_receipt(const endpoint& from, const receipt& m, const step_context& step) {
  const member_row* row = step.members.present_at(from);
  peer_messages* with = row == nullptr ? nullptr : rows_.find(row->key);
  if (with != nullptr && with->boot == row->standing.boot && m.verdict == verdict::renumber) {
    with->datagrams_sent = m.highest;
  }
}

void messages::on_receipt(stream& by, const receipt& m, stream_table& streams, const step_context& step) {
  by.deadline = step.now + step.settings.stream_timeout;
  const std::uint64_t number = by.number;
  peer_messages* with = on_stream(number);
  if (with == nullptr) return streams.close(number, step);
  switch (m.verdict) {
    case verdict::taken:
      finish(*with, m.number, {}, step);
      // Close an idle stream soon, since the receiver accepts a limited number.
      if (with->waiting.empty()) by.deadline = step.now + step.settings.gossip_interval;
      return;
    case verdict::not_addressee: deny(*with, m.number, step); break;
    case verdict::renumber: renumber(*with, m.highest); break;
    case verdict::unknown_sender: break;
  }
  streams.close(number, step);
}

// ---- receiving ----

messages::reception messages::receive(const direct& m, bool by_stream, const step_context& step) {
  if (!step.self.is_running() || m.addressee != step.self.tag()) return {verdict::not_addressee};
  const member_row* sender = known_sender(m.sender, m.boot, step);
  if (sender == nullptr) return {mutant(mutation::receipts_unseen) ? verdict::taken : verdict::unknown_sender};
  peer_messages& with = peer(sender->key, m.boot, step);
  seen_numbers& seen = by_stream ? with.frames_seen : with.datagrams_seen;
  const seen_numbers::sight sight = seen.see(m.number);
  if (sight == seen_numbers::sight::out_of_range) {
    ++step.counted.refused_forged;
    return {verdict::renumber, seen.highest()};
  }
  if (sight == seen_numbers::sight::seen) {
    ++step.counted.messages_duplicate;
    return {verdict::taken, seen.highest()};
  }
  if (m.question != 0) return {verdict::taken, seen.highest(), sender};
  ++step.counted.messages_received;
  step.out.deliver(message{sender->key, m.topic, m.payload});
  return {verdict::taken, seen.highest()};
}

const member_row* messages::on_direct(const endpoint& from, const direct& m, datagram_channel& datagrams,
                                      const step_context& step) {
  const auto [what, highest, answered_by] = receive(m, false, step);
  if (what == verdict::renumber) datagrams.send(from, receipt{m.number, what, highest}, step);
  return answered_by;
}

const member_row* messages::on_direct(stream& by, const direct& m, stream_table& streams, const step_context& step) {
  // Streams pass larger frames, for maps. Earlier releases limit only the frame, so programs may rely on this much.
  constexpr std::size_t accepted_min = std::size_t{128} << 10U;
  constexpr std::size_t overhead = 256;
  if (m.payload.size() >
      std::max({accepted_min, step.settings.message_size_max, step.settings.event_size_max}) + overhead) {
    ++step.counted.dropped_over_limit;
    streams.close(by.number, step);
    return nullptr;
  }
  const auto [what, highest, answered_by] = receive(m, true, step);
  by.deadline = step.now + step.settings.stream_timeout;
  streams.send(by, receipt{m.number, what, highest}, step);
  // Later messages on this stream would overtake the one that was not taken.
  if (what != verdict::taken) streams.close(by.number, step);
  return answered_by;
}

bool messages::accept_query(const member_row& sender, std::uint64_t number, const step_context& step) {
  seen_numbers& seen = peer(sender.key, sender.standing.boot, step).queries_seen;
  return seen.see(number - direct_queries_from) == seen_numbers::sight::fresh;
}

// ---- at most once ----

seen_numbers::sight seen_numbers::see(std::uint64_t number) noexcept {
  const auto word = [&](std::uint64_t n) -> std::uint64_t& { return seen_[n % message_window / 64]; };
  const auto bit = [](std::uint64_t n) { return std::uint64_t{1} << n % 64; };
  if (number > highest_) {
    if (number - highest_ > message_jump_max) return sight::out_of_range;
    const std::uint64_t skipped = std::min(number - highest_, message_window);
    for (std::uint64_t i = 0; i < skipped; ++i) word(number - i) &= ~bit(number - i);
    highest_ = number;
  } else if (highest_ - number >= message_window) {
    return sight::out_of_range;
  } else if ((word(number) & bit(number)) != 0) {
    return mutant(mutation::no_message_deduplication) ? sight::fresh : sight::seen;
  }
  word(number) |= bit(number);
  return sight::fresh;
}

void seen_numbers::hash(detail::state_hash& into) const {
  into.add(highest_);
  for (const std::uint64_t word : seen_) into.add(word);
}

// ---- messages per member ----

peer_messages& messages::peer(const node_id& id, std::uint64_t boot, const step_context& step) {
  peer_messages* row = rows_.find(id);
  if (row == nullptr) {
    peer_messages fresh;
    fresh.key = id;
    fresh.boot = boot;
    return rows_.insert(std::move(fresh));
  }
  if (row->boot != boot) {
    give_up(*row, errc::unknown_member, step);
    *row = {};
    row->key = id;
    row->boot = boot;
  }
  return *row;
}

peer_messages* messages::on_stream(std::uint64_t stream) noexcept {
  const auto found =
      std::find_if(rows_.begin(), rows_.end(), [&](const peer_messages& c) { return c.stream == stream; });
  return found == rows_.end() ? nullptr : &*found;
}

void messages::forget(const node_id& id, const step_context& step) {
  if (peer_messages* row = rows_.find(id)) give_up(*row, errc::unknown_member, step);
  rows_.erase(id);
}

void messages::drop(peer_messages& from, std::size_t position, std::error_code error, const step_context& step) {
  const auto at = from.waiting.begin() + static_cast<std::ptrdiff_t>(position);
  if (at->call != 0) step.notices.emplace_back(finished_call{at->call, error});
  --waiting_;
  waiting_bytes_ -= at->payload.size();
  if (position < from.unheard) --from.unheard;
  from.waiting.erase(at);
}

void messages::finish(peer_messages& with, std::uint64_t number, std::error_code error, const step_context& step) {
  for (std::size_t i = 0; i < with.waiting.size(); ++i) {
    if (with.waiting[i].number == number) return drop(with, i, error, step);
  }
}

void messages::deny(peer_messages& with, std::uint64_t number, const step_context& step) {
  for (const waiting_message& m : with.waiting) {
    if (m.number != number) continue;
    return finish(with, number, m.said > 1 ? errc::outcome_unknown : errc::unknown_member, step);
  }
}

void messages::give_up(peer_messages& with, std::error_code error, const step_context& step) {
  while (!with.waiting.empty()) {
    drop(with, 0, with.waiting.front().said > 0 ? make_error_code(errc::outcome_unknown) : error, step);
  }
}

void messages::give_up_all(std::error_code error, const step_context& step) {
  for (peer_messages& c : rows_) give_up(c, error, step);
}

void messages::give_up_spoken(const step_context& step) {
  for (peer_messages& c : rows_) {
    for (std::size_t i = c.waiting.size(); i-- > 0;) {
      if (c.waiting[i].said > 0) drop(c, i, errc::outcome_unknown, step);
    }
  }
}

void messages::expire(const step_context& step) {
  if (waiting_ == 0) return;
  for (peer_messages& c : rows_) {
    for (std::size_t i = c.waiting.size(); i-- > 0;) {
      if (c.waiting[i].deadline <= step.now) drop(c, i, errc::timed_out, step);
    }
  }
}

void messages::renumber(peer_messages& with, std::uint64_t highest) {
  with.frames_sent = highest;
  for (waiting_message& m : with.waiting) m.number = ++with.frames_sent;
  with.unheard = 0;
}

std::vector<node_id> messages::busy() {
  std::vector<node_id> all;
  if (!may_be_busy_) return all;
  for (const peer_messages& c : rows_) {
    if (!c.waiting.empty() || c.stream != 0) all.push_back(c.key);
  }
  may_be_busy_ = !all.empty();
  return all;
}

void messages::add_deadlines(earliest_deadline& first) const noexcept {
  if (waiting_ == 0) return;
  for (const peer_messages& c : rows_) {
    for (const waiting_message& m : c.waiting) first.add(m.deadline);
    if (c.retry_at && !c.waiting.empty()) first.add(*c.retry_at);
  }
}

void messages::postpone(duration by) noexcept {
  if (waiting_ == 0) return;
  for (peer_messages& c : rows_) {
    for (waiting_message& m : c.waiting) m.deadline += by;
    if (c.retry_at && !c.waiting.empty()) *c.retry_at += by;
  }
}

void messages::hash(detail::state_hash& into, time_point now) const {
  into.add(rows_.size());
  for (const peer_messages& c : rows_) {
    into.add(c.key).add(c.boot).add(c.datagrams_sent).add(c.frames_sent).add(c.unheard).add(c.stream);
    into.add(c.retry_at.has_value());
    if (c.retry_at) into.add(*c.retry_at, now);
    into.add(c.waiting.size());
    for (const waiting_message& m : c.waiting) into.add(m.number).add(m.deadline, now).add(m.said);
    c.datagrams_seen.hash(into);
    c.frames_seen.hash(into);
    c.queries_seen.hash(into);
  }
}

}  // namespace artillery::membership
