#include "membership/messaging/messages.hpp"

#include <algorithm>
#include <chrono>

#include "membership/mutant.hpp"
#include "membership/transport/datagram_room.hpp"

namespace artillery::membership {
namespace {

/// Longer timeouts could overflow a deadline.
constexpr duration send_timeout_max = std::chrono::years{100};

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
  while (const waiting_message* next = with.waiting.next()) {
    direct frame = direct_to(to, next->number, next->question, next->topic, next->payload, step);
    if (std::min(to.facts->version_newest, step.self.published().version_newest) >= messages_version_with_rounds)
      frame.round = with.waiting.round();
    by->deadline = step.now + step.settings.stream_timeout;
    streams.send_direct(*by, frame, step);
  }
}

/// Ends the messages that may have arrived with `outcome_unknown`, and the others with `error`, if that is one.
void give_up(peer_messages& with, std::error_code error, const step_context& step) {
  with.waiting.fail_if(
      [error](const waiting_message& m) { return m.said > 0 ? make_error_code(errc::outcome_unknown) : error; }, step);
}

}  // namespace

std::size_t datagram_message_size_max(const config& config, std::string_view topic) noexcept {
  const std::size_t taken = detail::datagram_header_size + direct_overhead_max + topic.size();
  const std::size_t room = datagram_room(config);
  return room > taken ? room - taken : 0;
}

// ---- sending ----

messages::submission messages::submit(std::uint64_t call, const node_id& to, std::string&& topic, bytes&& payload,
                                      const send_options& how, datagram_channel& datagrams, const step_context& step) {
  if (topic.size() > topic_size_max || to == step.self.id()) return {errc::invalid_argument};
  const bool reliable = how.delivery == delivery::reliable;
  if (payload.size() > (reliable ? step.settings.message_size_max : datagram_message_size_max(step.settings, topic))) {
    return {errc::too_large};
  }
  const member_row* row = step.members.find(to);
  if (row == nullptr || !row->present()) return {errc::unknown_member};
  const std::size_t size = detail::datagram_header_size + direct_overhead_max + topic.size() + payload.size();
  const bool is_datagram = !reliable && row->takes_datagrams() && size <= datagrams.room_to({row->at()}, step);
  submission result{.to = row->at(), .size = size};
  if (!is_datagram) {
    const auto error = post(*row,
                            {.call = reliable ? call : 0,
                             .topic = std::move(topic),
                             .payload = std::move(payload),
                             .deadline = step.now + std::clamp(how.timeout, duration::zero(), send_timeout_max)},
                            step, reliable && how.wait_for_room);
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

std::error_code messages::post(const member_row& row, waiting_message&& what, const step_context& step,
                               bool waits_for_room) {
  outbox& waiting = peer(row.key, row.standing.boot, step).waiting;
  const send_load total = load();
  what.is_excess = waits_for_room && !waiting.has_room(what, total, step.settings);
  if (!waiting.has_room(what, total, step.settings)) return errc::would_overflow;
  waiting.add(std::move(what));
  may_be_busy_ = true;
  return {};
}

void messages::withdraw(std::uint64_t call, const node_id& to, const step_context& step) {
  const auto error_of = [call](const waiting_message& m) {
    return m.call == call && m.is_excess && m.said == 0 ? make_error_code(errc::would_overflow) : std::error_code{};
  };
  if (peer_messages* with = rows_.find(to)) with->waiting.fail_if(error_of, step);
}

void messages::poll(stream_table& streams, datagram_channel& datagrams, const step_context& step) {
  intake_.poll(datagrams, step);
  if (!std::exchange(may_be_busy_, false)) return;
  for (peer_messages& with : rows_) {
    if (with.waiting.empty() && with.stream == 0) continue;
    may_be_busy_ = true;
    const member_row* row = step.members.find(with.key);
    if (row == nullptr || !row->present() || row->standing.boot != with.boot) {
      give_up(with, errc::unknown_member, step);
    }
    if (with.stream != 0 && streams.find(with.stream) == nullptr) {
      with.stream = 0;
      with.waiting.on_stream_lost();
      with.retry_at =
          step.now + (mutant(mutation::no_message_retry) ? query_timeout_max : step.settings.gossip_interval);
    }
    if (with.waiting.advance(step)) {
      send_waiting(with, *row, streams, step);
    } else {
      with.retry_at.reset();  // the end of an idle stream must not delay the next message
    }
  }
}

void messages::on_receipt(const endpoint& from, const receipt& m, const step_context& step) {
  const member_row* row = step.members.present_at(from);
  peer_messages* with = row == nullptr ? nullptr : rows_.find(row->key);
  if (with == nullptr || with->boot != row->standing.boot) return;
  if (m.verdict == verdict::renumber) with->datagrams_sent = m.highest;
  if (m.verdict == verdict::has_room) with->waiting.on_receipt(m, step);
}

void messages::on_receipt(stream& by, const receipt& m, stream_table& streams, const step_context& step) {
  peer_messages* with = on_stream(by.number);
  if (with == nullptr) return streams.close(by.number, step);
  with->waiting.on_receipt(m, step);
  if (m.verdict != verdict::taken && m.verdict != verdict::no_room) return streams.close(by.number, step);
  // Close an idle stream soon, since the receiver accepts a limited number. A full receiver may have many senders.
  const duration idle_time = step.settings.gossip_interval / (m.verdict == verdict::no_room ? 8 : 1);
  by.deadline = step.now + (with->waiting.advance(step) ? step.settings.stream_timeout : idle_time);
}

// ---- receiving ----

messages::reception messages::receive(const direct& m, bool by_stream, const step_context& step) {
  if (!step.self.is_running() || m.addressee != step.self.tag()) return {verdict::not_addressee};
  const member_row* sender = known_sender(m.sender, m.boot, step);
  if (sender == nullptr) return {mutant(mutation::receipts_unseen) ? verdict::taken : verdict::unknown_sender};
  peer_messages& with = peer(sender->key, m.boot, step);
  seen_numbers& seen = by_stream ? with.frames_seen : with.datagrams_seen;
  // A late copy from a stream that the sender has given up. The message may have another number by now.
  if (m.round != 0 && m.round < with.refusals.round) return {verdict::renumber, seen.highest()};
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
  if (by_stream ? !intake_.admit(sender->key, m, with.refusals, step) : !intake_.has_room(m)) {
    ++step.counted.messages_refused;
    if (by_stream) seen.forget(m.number);
    if (!by_stream) step.notices.emplace_back(dropped_message{m.topic});
    if (mutant(mutation::confirms_without_room)) return {verdict::taken, seen.highest()};
    // An older sender knows only one verdict after which it retries.
    return {m.round == 0 ? verdict::unknown_sender : verdict::no_room, seen.highest()};
  }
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
  if (what != verdict::taken || read_stream_ != by.number) send_receipt(streams, step);
  read_stream_ = by.number;
  owed_ = {m.number, what, highest};
  if (what != verdict::taken || m.round == 0) send_receipt(streams, step);
  // Later messages on this stream would overtake the one that was not taken.
  if (what != verdict::taken && what != verdict::no_room) streams.close(by.number, step);
  return answered_by;
}

void messages::send_receipt(stream_table& streams, const step_context& step) {
  const std::optional<receipt> owed = std::exchange(owed_, {});
  if (stream* by = owed && read_stream_ ? streams.find(*read_stream_) : nullptr) streams.send(*by, *owed, step);
}

void messages::end_read(stream_table& streams, const step_context& step) {
  send_receipt(streams, step);
  read_stream_.reset();
  intake_.end_read();
}

bool messages::accept_query(const member_row& sender, std::uint64_t number, const step_context& step) {
  seen_numbers& seen = peer(sender.key, sender.standing.boot, step).queries_seen;
  return seen.see(number - direct_queries_from) == seen_numbers::sight::fresh;
}

// ---- at most once ----

seen_numbers::sight seen_numbers::see(std::uint64_t number) noexcept {
  if (number > highest_) {
    if (number - highest_ > message_jump_max) return sight::out_of_range;
    const std::uint64_t skipped = std::min(number - highest_, message_window);
    for (std::uint64_t i = 0; i < skipped; ++i) forget(number - i);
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

void messages::give_up_all(std::error_code error, const step_context& step) {
  for (peer_messages& c : rows_) give_up(c, error, step);
}

void messages::give_up_spoken(const step_context& step) {
  for (peer_messages& c : rows_) {
    give_up(c, {}, step);
    c.waiting.request_round();  // receivers also forget what they have refused
  }
}

send_load messages::load() const noexcept {
  send_load total;
  for (const peer_messages& c : rows_) total += c.waiting.load();
  return total;
}

void messages::add_deadlines(earliest_deadline& first) const noexcept {
  intake_.add_deadlines(first);
  if (!may_be_busy_) return;
  for (const peer_messages& c : rows_) {
    if (c.waiting.empty()) continue;
    c.waiting.add_deadlines(first);
    first.add(c.retry_at);
  }
}

void messages::postpone(duration by) noexcept {
  intake_.postpone(by);
  for (peer_messages& c : rows_) {
    if (c.waiting.empty()) continue;
    c.waiting.postpone(by);
    postpone_timer(c.retry_at, by);
  }
}

void messages::hash(detail::state_hash& into, time_point now) const {
  intake_.hash(into, now);
  into.add(rows_.size());
  for (const peer_messages& c : rows_) {
    into.add(c.key).add(c.boot).add(c.datagrams_sent).add(c.stream).add(c.refusals.round);
    for (const std::uint64_t queue : c.refusals.closed_queues) into.add(queue);
    into.add(c.retry_at.has_value());
    if (c.retry_at) into.add(*c.retry_at, now);
    c.waiting.hash(into, now);
    c.datagrams_seen.hash(into);
    c.frames_seen.hash(into);
    c.queries_seen.hash(into);
  }
}

}  // namespace artillery::membership
