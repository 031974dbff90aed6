#include "membership/core.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "membership/mutant.hpp"
#include "membership/retention.hpp"
#include "membership/swim/duplicate_ids.hpp"
#include "membership/transport/datagram_room.hpp"

namespace artillery::membership {
namespace {

/// Number of times that an origin renews its facts within `sequence_jump_max` events.
constexpr std::uint64_t facts_per_jump = 4;

}  // namespace

core::core(config settings, identity who, detail::random random)
    : datagrams_{settings},
      streams_{detail::cluster_tag(settings.cluster)},
      config_{with_room_for_encryption(std::move(settings))},
      random_{random},
      events_{random.fork("user_events").next(), config_},
      messages_{random.fork("messages").next()},
      self_{who},
      roster_{random.fork("members").next()},
      detector_{config_.awareness_max, static_cast<std::uint32_t>(random_.next())} {
  ARTILLERY_INVARIANT(!who.id.is_none());
}

// ---- inputs ----

void core::start(const endpoint& at, time_point now, effects_type& out) {
  const step_context step = make_step(now, out);
  self_.start(config_, at);
  event_repair_.start(now);
  verifier_.start(step);
  joining_.start(now);
  seeds_.retry_all(step);
  finish_input(step);
  try_seeds(step);
}

void core::receive(const connection& from, bytes_view message, time_point now, effects_type& out) {
  datagrams_.reply_to(from);
  on_message(from, message, make_step(now, out));
  datagrams_.reply_to({});
}

void core::end_batch(time_point now, effects_type& out) {
  if (!std::exchange(is_in_batch_, false)) return;
  const step_context step = make_step(now, out);
  messages_.end_read(streams_, step);
  finish_input(step);
}

void core::link(const connection& which, link_state state, time_point now, effects_type& out) {
  // A node that has left closes new connections at once, so that the peer does not wait.
  if (has_left() && state == link_state::up) return out.close(which.number);
  if (!self_.is_active() || !which.is_stream) return;
  const step_context step = make_step(now, out);
  detect_pause(step);
  stream* known = streams_.find(which.number);
  if (messages_.find_stream(which.number) != nullptr) {
    if (state == link_state::down) messages_.on_down(which.number, transports(), step);
    if (state == link_state::up) messages_.on_up(which, transports(), step);
  } else if (state == link_state::down) {
    if (known == nullptr) return;
    if (known->purpose == stream_purpose::ping && !known->up) detector_.on_refusal(known->peer, now);
    on_stream_failed(*known, step);
  } else if (state == link_state::up) {
    publish_address(addresses_.on_contact(which, step), step);
    if (known != nullptr) {
      known->certified = which.certified.node;
      on_opened(*known, step);
    } else if (!streams_.accept(which, step)) {
      return;
    }
  }
  finish_input(step);
}

void core::not_opened(const connection& which, time_point now, effects_type& out) {
  if (mutant(mutation::shortage_is_refusal)) return link(which, link_state::down, now, out);
  if (!self_.is_active()) return;
  const step_context step = make_step(now, out);
  detect_pause(step);
  if (messages_.find_stream(which.number) != nullptr) messages_.on_down(which.number, transports(), step);
  if (const stream* known = streams_.find(which.number)) on_stream_lost(*known, step);
  finish_input(step);
}

void core::transfer(const connection& which, artillery::transfer what, time_point now, effects_type& out) {
  if (!self_.is_active()) return;
  const step_context step = make_step(now, out);
  detect_pause(step);
  streams_.on_progress(which.number, step);
  if (messages_.find_stream(which.number) != nullptr) messages_.on_transfer(which.number, what, transports(), step);
  if (what == artillery::transfer::arriving) maps_.on_arriving(which.number, streams_, step);
  finish_input(step);
}

void core::expire(time_point now, effects_type& out) {
  if (!has_expired(next_deadline(), now)) return;
  const step_context step = make_step(now, out);
  detect_pause(step);
  datagrams_.refill(now);
  if (leave_.has_timed_out(now)) return finish_leave(step);
  expire_probe(step);
  expire_roll_call(step);
  detector_.expire_relays(datagrams_, step);
  while (member_row* row = roster_.expired_suspect(now)) declare_failed(*row, step, !roll_call_.may_be_cut_off(now));
  expire_events(step);
  try_seeds(step);
  for (const stream& late : streams_.overdue(now)) {
    streams_.close(late.number, step);
    on_stream_failed(late, step);
  }
  for (const member_row* row : verifier_.expire(roster_.table(), detector_.free_checks(), step)) {
    check_member(*row, step);
  }
  exchange_.expire(streams_, step);
  if (const auto attempt = reconnector_.expire(step); attempt.target != nullptr) {
    if (present() == 0) detector_.cancel_checks();  // without members to probe, nothing else clears them
    check_member(*attempt.target, step);
    if (attempt.exchanges) streams_.open(stream_purpose::exchange, attempt.target->at(), step);
  }
  reap(step);
  if (gossip_.is_tick_due(now)) measure_paths(gossip_.send_round(news(), datagrams_, step), step);
  if (gossip_.is_push_due(now)) measure_paths(gossip_.push(news(), datagrams_, step), step);
  if (const member_row* row = gossip_.expire_follow_up(step)) check_member(*row, step);
  send_farewells(step);
  carry_out(self_.expire(config_, now), step);
  finish_input(step);
}

std::optional<time_point> core::next_deadline() const {
  if (!self_.is_active()) return std::nullopt;
  earliest_deadline first;
  const auto add = [&](const auto&... part) { (part.add_deadlines(first), ...); };
  add(streams_, fetches_, messages_, queries_, self_, roster_, detector_, exchange_, seeds_, reconnector_, leave_);
  maps_.add_deadlines(first);
  verifier_.add_deadlines(first);
  gossip_.add_deadlines(first, config_);
  joining_.add_deadlines(first);
  roll_call_.add_deadlines(first);
  first.add(events_.next_deadline());
  return first.value();
}

/// Begins every input. The first one after a long pause may be any call of the user.
step_context core::make_step(time_point now, effects_type& out) {
  const step_context step{now, config_, self_, table(), random_, counters_, out, notices_};
  if (now - ran_at_ >= long_absence(config_)) detect_pause(step);
  return step;
}

/// Detects a pause: a timer that fires far too late means that this process was stopped or starved. What it missed
/// meanwhile says nothing about other members, so all deadlines are postponed by that time.
void core::detect_pause(const step_context& step) {
  if (step.now == ran_at_) return;  // as for all frames of a read but the first
  const duration late = step.now - should_have_run(step.now);
  ran_at_ = step.now;
  if (late <= config_.probe_timeout / 2 || mutant(mutation::trusts_after_pause)) return;
  ++counters_.pauses_noticed;
  const auto postpone = [&](auto&... part) { (part.postpone(late), ...); };
  postpone(streams_, events_, fetches_, messages_, queries_, joining_, roll_call_);
  postpone(self_, roster_, gossip_, exchange_, seeds_, reconnector_, leave_);
  detector_.on_pause(late);
  if (late < config_.probe_interval) return;
  maps_.on_pause(step);
  unmet_.on_lost_contact();
  step.out.deliver(paused{late});
  if (verifier_.on_pause(late, roster_.table(), step)) detector_.cancel_checks();
  if (late < suspicion_timeout_min(config_.suspicion_mult, present() + 1, config_.probe_interval)) return;
  // After a pause as long as a suspicion, other members may have declared this node failed, and it may have missed
  // failures. So views are compared at once.
  exchange_.hasten(step.now);
  seeds_.retry_all(step);
}

/// The latest time at which this process should have run. A deadline that an input set in the past (a confirmation that
/// shortens a suspicion) was not missed, since the process ran at that input.
time_point core::should_have_run(time_point now) const {
  const auto due = next_deadline();
  return due ? std::max(*due, ran_at_) : now;
}

/// Ends every input: sends news at once, and sets the timers that the new state needs.
void core::finish_input(const step_context& step) {
  if (!self_.is_active()) return;
  ran_at_ = step.now;
  datagrams_.refill(step.now);
  gossip_.expire_recent(step);
  messages_.poll(revision(), transports(), step);
  queries_.poll(datagrams_, step);
  fetches_.poll(events_, paths_.is_cut_off_from_streams(), streams_, step);
  gossip_.send_to_group(news(), datagrams_, step);
  if (gossip_.wants_push()) measure_paths(gossip_.push(news(), datagrams_, step), step);
  maps_.poll(self_.revision() + roster_.revision(), datagrams_, streams_, step);
  datagrams_.flush_wrapped(streams_, step);
  detector_.schedule(step);
  exchange_.schedule(step);
  gossip_.schedule(step);
  reconnector_.schedule(step);
  roster_.schedule(step);
  if (self_.is_running() && joining_.poll(join_parts(), step)) return announce_leave(step);
  if (present() > 0 && !events_.is_first_search() && !streams_.is_introducing()) unmet_.establish(step.now);
  if (!self_.is_leaving() || maps_.delays_leave(step)) return;
  if (present() == 0 || (leave_.is_acknowledged() && !gossip_.has_own_news(self_.id()))) finish_leave(step);
}

void core::finish_leave(const step_context& step) {
  self_.finish_leave();
  joining_.finish_leave(leave_.is_acknowledged(), maps_, step);
  messages_.give_up_all(errc::has_left, step);
  queries_.end_all(step);
}

// ---- the user's calls ----

std::error_code core::add_seed(const endpoint& at, time_point now, effects_type& out, seed_kind kind) {
  if (at.is_none()) return errc::invalid_argument;
  if (self_.is_leaving() || has_left()) return errc::has_left;
  // A given seed may be an address that moves from machine to machine.
  if (kind != seed_kind::given && addresses_.is_own(at, self_)) return {};
  const step_context step = make_step(now, out);
  const auto added = seeds_.add(at, kind, step);
  if (added.is_new) try_seeds(step);
  return added.error;
}

void core::set_resolving(bool is_resolving, time_point now, effects_type& out) {
  const step_context step = make_step(now, out);
  detect_pause(step);
  joining_.set_resolving(is_resolving);
  finish_input(step);
}

std::error_code core::wait_synced(std::uint64_t call, time_point now, effects_type& out) {
  if (self_.require_running() == errc::has_left) return errc::has_left;
  const step_context step = make_step(now, out);
  detect_pause(step);
  joining_.add_wait(call);
  finish_input(step);
  return {};
}

std::error_code core::leave(time_point now, effects_type& out, std::string reason) {
  if (const auto error = self_.require_running()) return error;
  if (reason.size() > leave_reason_size_max) return errc::too_large;
  const step_context step = make_step(now, out);
  self_.prepare_leave(std::move(reason));
  if (!joining_.begin_leave(events_, step)) {
    announce_leave(step);
    return {};
  }
  if (present() == 0) {
    self_.renew_facts(events_.start_position());
    seeds_.retry_given(step);
    try_seeds(step);
  }
  finish_input(step);
  return {};
}

void core::announce_leave(const step_context& step) {
  self_.begin_leave();
  leave_.begin(joining_.leave_delay(step), step);
  detector_.on_leave();
  roll_call_ = {};
  seeds_.clear();
  gossip_.add_claim(self_.id());
  gossip_.add_group_claim(self_.id(), config_);
  send_farewells(step);
  finish_input(step);
}

std::error_code core::move_to(const endpoint& at, time_point now, effects_type& out) {
  if (at.is_none()) return errc::invalid_argument;
  if (const auto error = self_.require_running()) return error;
  const step_context step = make_step(now, out);
  addresses_.pin();
  if (publish_address(at, step)) finish_input(step);
  return {};
}

std::error_code core::choose_address(std::vector<endpoint> machine, time_point now, effects_type& out) {
  if (const auto error = self_.require_running()) return error;
  const step_context step = make_step(now, out);
  if (!publish_address(addresses_.set_machine(std::move(machine), self_), step)) return {};
  seeds_.retry_all(step);  // perhaps they can be reached only now
  finish_input(step);
  return {};
}

std::error_code core::set_tags(tag_map tags, time_point now, effects_type& out) {
  if (self_.is_leaving() || has_left()) return errc::has_left;
  if (size_of(tags) > tags_size_max) return errc::too_large;
  if (self_.is_idle()) {
    config_.tags = std::move(tags);
    return {};
  }
  const step_context step = make_step(now, out);
  carry_out(self_.set_tags(std::move(tags)), step);
  finish_input(step);
  return {};
}

/// The claim that spreads is that of a member that left, with a reserved reason. If the member is alive, it answers the
/// claim with a higher incarnation, and so joins again.
std::error_code core::forget(const node_id& id, time_point now, effects_type& out) {
  if (const auto error = self_.require_running()) return error;
  member_row* row = roster_.table().find(id);
  if (row == nullptr || !row->is_listed()) return errc::unknown_member;
  if (row->present()) return errc::invalid_argument;
  claim removal = accusation_of(*row, member_state::left, self_);
  removal.reason = forgotten_reason;
  // Other members accept a second claim that a member left only at a higher incarnation.
  if (row->standing.state == member_state::left) ++removal.incarnation;
  const step_context step = make_step(now, out);
  update_member(*row, {removal.boot, removal.incarnation, removal.state}, removal, step);
  finish_input(step);
  return {};
}

std::error_code core::broadcast(std::string topic, bytes payload, time_point now, effects_type& out) {
  return broadcast_to({}, std::move(topic), std::move(payload), now, out);
}

std::error_code core::broadcast_to(tag_map tags, std::string topic, bytes payload, time_point now, effects_type& out) {
  const step_context step = make_step(now, out);
  gossip_.expire_recent(step);
  if (const auto error = may_publish(topic)) return error;
  if (!fits_broadcast(tags, topic, payload.size(), step)) return errc::too_large;
  if (!has_room(payload.size())) return errc::would_overflow;
  joining_.on_broadcast(join_parts(), step);
  publish_event(std::move(topic), std::move(payload), group_filter(std::move(tags)), step);
  return {};
}

std::error_code core::send(std::uint64_t call, const node_id& to, std::string topic, bytes payload,
                           const send_options& how, time_point now, effects_type& out) {
  if (const auto error = self_.require_running()) return error;
  const step_context step = make_step(now, out);
  auto submitted = messages_.submit(call, to, std::move(topic), std::move(payload), how, datagrams_, step);
  if (submitted.error) return submitted.error;
  if (submitted.datagram) {
    send_with_news(datagrams_.way_to(submitted.to), datagrams_.begin(std::move(*submitted.datagram)), {}, step);
    measure_paths({.targets = {submitted.to}, .size = submitted.size}, step);
  }
  is_in_batch_ = batches_inputs_;
  if (!is_in_batch_) finish_input(step);
  return {};
}

void core::withdraw(std::uint64_t call, const node_id& to, time_point now, effects_type& out) {
  const step_context step = make_step(now, out);
  detect_pause(step);
  messages_.withdraw(call, to, step);
  finish_input(step);
}

std::error_code core::query(std::uint64_t call, std::string topic, bytes payload, const query_options& options,
                            time_point now, effects_type& out) {
  if (const auto error = may_publish(topic)) return error;
  if (const auto error = queries_.validate(topic, payload, options, config_)) return error;
  const step_context step = make_step(now, out);
  auto [open, asks] = queries::prepare(call, topic, options, events_, step);
  if (asks == nullptr) {
    queries_.ask_directly(std::move(open), std::move(topic), std::move(payload), events_.next_time(), step);
    finish_input(step);
  } else {
    publish_event(std::move(topic), std::move(payload), std::move(asks), step);
    queries_.ask(std::move(open), step);
  }
  return {};
}

std::error_code core::answer(const node_id& asker, std::uint64_t number, bytes payload, time_point now,
                             effects_type& out) {
  if (const auto error = self_.require_running()) return error;
  const step_context step = make_step(now, out);
  if (const auto error = queries_.respond(asker, number, std::move(payload), messages_, datagrams_, step)) return error;
  finish_input(step);
  return {};
}

std::error_code core::write_map(std::uint64_t call, std::span<const map_change> changes, time_point now,
                                effects_type& out, std::optional<duration> ttl) {
  if (const auto error = self_.require_running()) return error;
  const step_context step = make_step(now, out);
  detect_pause(step);
  const std::error_code error = maps_.own().write(call, changes, ttl, step);
  if (!error) joining_.on_map_write(join_parts(), step);
  finish_input(step);
  return error;
}

void core::map_saved(std::error_code error, time_point now, effects_type& out) {
  const step_context step = make_step(now, out);
  detect_pause(step);
  maps_.own().saved(error, step);
  finish_input(step);
}

// ---- datagrams and streams ----

void core::on_message(const connection& from, bytes_view message, const step_context& step) {
  if (self_.is_idle()) return;
  if (self_.is_active()) {
    detect_pause(step);
    datagrams_.refill(step.now);
  }
  if (from.is_stream) {
    if (has_left()) return step.out.close(from.number);
    on_frame(from, message, step);
    is_in_batch_ |= batches_inputs_ && messages_.is_reading();
    if (is_in_batch_) return;
    messages_.end_read(streams_, step);
    return finish_input(step);
  }
  ++counters_.datagrams_received;
  auto read = datagrams_.read(message);
  if (read.error) return drop(read.error, from);
  if (self_.is_active()) {
    loss_tests_.on_plain_datagram(read.value.body, step.now);
    on_datagram(from.peer, read.value, step);
    finish_input(step);
  } else if (const auto* asked = std::get_if<ping>(&read.value.body)) {
    // A node that has left answers pings with its `left` claim, as long as its process runs.
    datagrams_.send_with_own_claim(from.peer, plain_answer(*asked, step), step);
  }
}

void core::on_datagram(const endpoint& from, packet& m, const step_context& step) {
  const message_body& body = m.body;
  const message_kind kind = kind_of(body);
  const claim_source how = kind == message_kind::view_summary ? claim_source::exchange : claim_source::gossip;
  const auto sender = m.items.claims.empty() ? claim_sender{} : claim_screen::sender_of(from, body, roster_, step);
  for (const claim& heard : m.items.claims) {
    receive_claim(heard, how, sender, step);
    if (!self_.is_running() || heard.facts == nullptr || heard.facts->at != from) continue;
    if (heard.state < member_state::failed) {
      check_twin(twin_of_sender(heard, step), step);
    } else {
      // A process that has left still answers pings. That is no conflict.
      detector_.cancel_twin_checks(heard.about, heard.boot);
    }
  }
  for (event_record& record : m.items.events) on_event(record, from, step);
  switch (kind) {
    case message_kind::ping: return on_ping(from, std::get<ping>(body), step);
    case message_kind::ack: return on_datagram_ack(from, std::get<ack>(body), step);
    case message_kind::ping_request: return on_ping_request(from, std::get<ping_request>(body), step);
    case message_kind::nack: roll_call_.on_nack(from); return detector_.on_nack(from, std::get<nack>(body));
    case message_kind::stranger: return on_stranger(from, std::get<stranger>(body), step);
    case message_kind::announce: return answer_announce(from, m.items, roster_, datagrams_, step);
    case message_kind::view_buckets:
      return view_repair::on_buckets(from, std::get<view_buckets>(body), datagrams_, step);
    case message_kind::view_summary:
      verifier_.on_summary(std::get<view_summary>(body), roster_.table(), step);
      return view_repair_.on_summary(from, std::get<view_summary>(body), roster_, datagrams_, step);
    case message_kind::event_summary: return on_event_summary(from, std::get<event_summary>(body), step);
    case message_kind::ended_senders:
      return unmet_.on_list(std::get<ended_senders>(body), event_repair_.ended(), events_, datagrams_, step);
    case message_kind::direct: {
      const auto& d = std::get<direct>(body);
      const member_row* answerer = messages_.on_direct(from, d, datagrams_, step);
      if (answerer != nullptr) queries_.take(d.question, answerer->key, &d.payload, step);
      return;
    }
    case message_kind::receipt: return messages_.on_receipt(from, std::get<receipt>(body), step);
    case message_kind::link_request: return messages_.on_request(std::get<link_request>(body), transports(), step);
    case message_kind::direct_query:
      return queries_.on_direct_query(std::get<direct_query>(body), messages_, events_, step);
    case message_kind::reply: return queries_.on_reply(from, std::get<reply>(body), datagrams_, step);
    case message_kind::reply_receipt: return queries_.on_reply_receipt(from, std::get<reply_receipt>(body), step);
    case message_kind::maps: return maps_.on_datagram(std::get<map_message>(body), streams_, step);
    default: return;  // gossip has only items, and the other kinds belong on streams
  }
}

void core::on_frame(const connection& from, bytes_view frame, const step_context& step) {
  if (stream* carrier = messages_.find_stream(from.number)) {
    auto read = streams_.read(*carrier, frame, counters_);
    if (!read.error) return on_link_frame(from.number, read.value.body, step);
    drop(read.error, from);
    return messages_.on_unreadable(from.number, transports(), step);
  }
  stream* by = streams_.find(from.number);
  if (by == nullptr) return;  // already closed here
  const bool is_served = by->purpose == stream_purpose::serve;
  auto read = streams_.read(*by, frame, counters_);
  if (read.error) {
    drop(read.error, from);
    if (read.error != errc::wrong_cluster) return streams_.close(from.number, step);
    // The side that accepted the stream answers first, so that both sides can report the difference. Otherwise the
    // other side would only see that its connections end.
    if (is_served) streams_.send(*by, stranger{}, step);
    const endpoint peer = by->peer;
    abort_stream(*by, step);
    return seed_list::on_foreign(peer, step);
  }
  if (const auto* part = std::get_if<push_pull>(&read.value.body)) return on_push_pull(*by, *part, step);
  if (const auto* turn = std::get_if<map_message>(&read.value.body)) {
    joining_.on_maps(*by, *turn);
    return maps_.on_frame(*by, *turn, streams_, step);
  }
  if (is_served) return on_request(*by, read.value.body, step);
  on_response(*by, read.value, step);
}

void core::on_link_frame(std::uint64_t number, message_body& body, const step_context& step) {
  const member_row* answerer = messages_.on_frame(number, body, transports(), step);
  if (answerer == nullptr) return;
  const auto& answer = std::get<direct>(body);
  queries_.take(answer.question, answerer->key, &answer.payload, step);
}

/// Handles a frame on a stream that the peer has opened.
void core::on_request(stream& by, message_body& body, const step_context& step) {
  if (const auto* p = std::get_if<ping>(&body)) return streams_.send(by, plain_answer(*p, step), step);
  if (const auto* w = std::get_if<wrapped>(&body)) return on_wrapped(by, *w, step);
  if (const auto* r = std::get_if<event_request>(&body)) return fetches::on_request(by, *r, events_, streams_, step);
  if (const auto* b = std::get_if<view_buckets>(&body)) {
    return state_exchange::on_buckets(by, *b, roster_, events_, streams_, step);
  }
  if (const auto* g = std::get_if<link_greeting>(&body); g != nullptr && g->step == link_step::hello)
    return messages_.on_hello(streams_.release(by), *g, transports(), step);
  if (const auto* d = std::get_if<direct>(&body)) {
    const std::uint64_t number = by.number;
    if (messages_.on_first_direct(streams_.release(by), *d, transports(), step)) on_link_frame(number, body, step);
    return;
  }
  streams_.close(by.number, step);  // an unexpected frame
}

/// Handles a frame on a stream that this node has opened.
void core::on_response(stream& by, packet& m, const step_context& step) {
  if (const auto* b = std::get_if<view_buckets>(&m.body); b != nullptr && by.purpose == stream_purpose::compare) {
    return state_exchange::on_buckets(by, *b, roster_, events_, streams_, step);
  }
  const auto* acked = std::get_if<ack>(&m.body);
  const auto* other = std::get_if<stranger>(&m.body);
  // If another process answers there, its view is compared as well.
  const bool compares = by.purpose == stream_purpose::compare && (acked != nullptr || other != nullptr);
  const digests theirs = acked == nullptr ? digests{} : acked->digests;
  if (compares && theirs.view != view_digest(step)) {
    return state_exchange::on_difference(by, roster_, events_, streams_, step);
  }
  // Any other frame is the last one of its stream, or unexpected, or late.
  const stream ended = by;
  streams_.close(ended.number, step);
  if (acked != nullptr) roll_call_.on_stream_ack(*acked);
  if (compares) {
    compare(theirs, ended.peer, step);
  } else if (ended.purpose == stream_purpose::fetch && std::holds_alternative<event_reply>(m.body)) {
    if (event_record* record = fetches_.on_reply(ended.number, m.items, step)) on_event(*record, ended.peer, step);
  } else if (ended.purpose == stream_purpose::ping && detector_.current() && detector_.current()->at == ended.peer) {
    if (acked != nullptr) on_ack(ended.peer, *acked, step);
    if (other != nullptr) on_stranger(ended.peer, *other, step);
  }
}

void core::on_wrapped(stream& by, const wrapped& m, const step_context& step) {
  by.deadline = step.now + config_.stream_timeout;
  member_row* sender = roster_.table().find(m.sender);
  if (sender == nullptr) {
    ++counters_.dropped_unknown_origin;
    return;
  }
  auto read = datagrams_.read(m.datagram.view());
  if (!read.error && is_of_probe(kind_of(read.value.body))) read.error = errc::malformed;
  if (read.error) return drop(read.error, connection::datagram(sender->at()));
  const bool is_small = datagrams_.is_small(m.datagram.size());  // a large one says nothing about the others
  if (is_small && !sender->path.is_blocked()) {
    sender->path.fails_there();
    check_member(*sender, step);  // the ack shows whether datagrams pass again
  }
  if (is_small && loss_tests_.refuses_wrapped(read.value.body, step.now)) return;
  const endpoint from = sender->at();
  on_datagram(from, read.value, step);
}

void core::drop(std::error_code why, const connection& from) {
  if (why == errc::unsupported_version) {
    ++counters_.dropped_unsupported_version;
  } else if (why == errc::wrong_cluster) {
    ++counters_.dropped_wrong_cluster;
    // An accepted stream comes from a port that says nothing about its node.
    const bool names_node = !from.is_stream || from.outgoing();
    if (names_node) notices_.emplace_back(foreign_node{from.peer});
  } else if (why == errc::checksum_mismatch) {
    ++counters_.dropped_checksum_mismatch;
  } else {
    ++counters_.dropped_malformed;
  }
}

/// Sends the first frame on a stream that this node has opened.
void core::on_opened(stream& by, const step_context& step) {
  if (!stream_table::verify_peer(by, by.who, step)) return abort_stream(by, step);
  by.up = true;
  member_row* partner = roster_.table().present_at(by.peer);
  if (partner != nullptr) paths_.on_opened(*partner, step);
  if (sends_later(by.purpose)) {
    by.deadline = step.now + config_.stream_timeout;
  } else if (by.purpose == stream_purpose::ping) {
    if (const auto call = roll_call_.call_to(by.who, table())) {
      return streams_.send(by, make_ping(call->sequence, call->target->tag(), step), step);
    }
    const auto& current = detector_.current();
    if (!current || current->answered || current->at != by.peer) return streams_.close(by.number, step);
    streams_.send(by, make_ping(current->sequence, current->addressee, step), step);
  } else if (by.purpose == stream_purpose::compare && partner != nullptr) {
    streams_.send(by, make_ping(detector_.next_sequence(), partner->tag(), step), step);
  } else {
    state_exchange::send_view(by, false, roster_, events_, streams_, step);
  }
}

/// Handles a stream that broke, was refused or timed out. That may say something about the path to its peer.
void core::on_stream_failed(stream lost, const step_context& step) {
  const member_row* row = lost.up ? nullptr : path_monitor::on_unopened(lost, roster_.table());
  if (row != nullptr) check_member(*row, step);
  on_stream_lost(lost, step);
}

void core::on_stream_lost(stream lost, const step_context& step) {
  streams_.remove(lost.number);
  if (lost.purpose == stream_purpose::serve && lost.introduced) maps_.on_view_served(lost.who, step);
  if (lost.purpose == stream_purpose::datagrams) datagrams_.drop_wrapped(lost.who);
  if (lost.purpose == stream_purpose::join && !lost.greeted) seeds_.on_missed(lost.peer, datagrams_, step);
}

void core::abort_stream(const stream& which, const step_context& step) {
  step.out.close(which.number);
  on_stream_lost(which, step);
}

// ---- failure detection ----

void core::expire_probe(const step_context& step) {
  const auto& current = detector_.current();
  if (const auto request = detector_.ask_helpers(step)) {
    for (const endpoint& helper : current->helpers) {
      send_with_news(datagrams_.way_to(helper), datagrams_.begin(*request), {}, step);
    }
    stream* over_tcp = streams_.open(stream_purpose::ping, current->at, step);
    if (over_tcp != nullptr) over_tcp->deadline = *detector_.interval_end();
  }
  if (const member_row* row = detector_.expire_refused(roster_.table(), step.now)) suspect(*row, step);
  if (!has_expired(detector_.interval_end(), step.now)) return;
  if (current && current->health_penalty() > 0) {
    roll_call_.start(detector_, step);
    unmet_.on_lost_contact();
  }
  if (const member_row* row = detector_.end_probe(roster_.table(), step)) suspect(*row, step);
  const member_row* target = detector_.start_probe(roster_.table(), step, verifier_.next_silent(table()));
  if (verifier_.has_silent()) roll_call_.start(detector_, step);
  if (target == nullptr) return;
  send_ping(datagrams_.way_to(current->at), current->sequence, current->addressee, target, step);
  if (!current->elsewhere.is_none()) {
    send_ping(datagrams_.way_to(current->elsewhere), current->sequence, current->addressee, target, step);
  }
  paths_.test_streams(*target, streams_, step);
}

void core::expire_roll_call(const step_context& step) {
  const roll_call::actions due = roll_call_.expire(detector_, datagrams_.budget(), streams_, step);
  const auto left_ms = static_cast<std::uint32_t>(config_.probe_timeout / std::chrono::milliseconds{1});
  // These datagrams carry no news, since failed members would use up its transmissions.
  const auto send_call = [&](const endpoint& to, const message_body& body, const member_row* target) {
    datagram_writer writer = datagrams_.begin(body);
    if (!mutant(mutation::calls_hide_suspicion)) add_accusation(writer, target, step);
    datagrams_.send(to, writer, step);
  };
  for (const auto& [target, sequence, helper] : due.pings) {
    send_call(target->at(), make_ping(sequence, target->tag(), step), target);
    if (!helper.is_none()) send_call(helper, ping_request{sequence, target->name(), target->tag(), left_ms}, target);
  }
  for (const node_id& id : due.failed) declare_failed(*roster_.table().find(id), step, false);
  // More members may have failed since they answered.
  if (due.has_failures && !mutant(mutation::single_roll_call)) roll_call_.start(detector_, step);
  if (!due.has_contact || mutant(mutation::suspicions_stay_lost)) return;
  for (const member_row& row : table()) {
    const bool is_suspect = row.standing.state == member_state::suspect;
    if (is_suspect && roster_.claim_about(row, step).accuser == self_.name()) gossip_.add_claim(row.key);
  }
}

void core::on_ping(const endpoint& from, const ping& m, const step_context& step) {
  if (m.addressee != self_.tag() && !mutant(mutation::answers_for_anybody)) {
    return datagrams_.send_with_own_claim(from, stranger{m.sequence}, step);
  }
  member_row* sender = roster_.table().find(m.sender);
  const bool as_said = sender == nullptr || sender->facts->at == from;
  if (sender != nullptr) sender->other.hear_ping(as_said ? endpoint{} : from);
  datagram_writer writer = datagrams_.begin(make_ack(m.sequence, step, as_said ? endpoint{} : from));
  const node_id included = add_accusation(writer, sender, step);
  send_with_news(datagrams_.way_to(from), writer, included, step);
  if (sender != nullptr) compare(m.digests, from, step);
  maps_.on_check(sender, m.map_check, m.sequence, step);
}

void core::on_ping_request(const endpoint& from, const ping_request& m, const step_context& step) {
  const member_row* target = table().find(m.target);
  const auto sequence = detector_.add_relay(datagrams_.way_to(from), m, target, step);
  if (!sequence) return datagrams_.send(from, nack{m.sequence}, step);
  send_ping(datagrams_.way_to(target->at()), *sequence, m.addressee, target, step);
}

/// An ack that arrives as a datagram also measures the path to its sender.
void core::on_datagram_ack(const endpoint& from, const ack& m, const step_context& step) {
  member_table& rows = roster_.table();
  if (member_row* row = detector_.acking_target(from, m, rows)) paths_.choose_way(*row, from, rows, step);
  paths_.on_ack(from, m, rows, step);
  roll_call_.on_datagram_ack(from, m);
  if (const member_row* row = detector_.measure_round_trip(from, m, rows, step.now)) {
    publish_address(addresses_.on_observed(*row, m.seen_at, step), step);
  }
  on_ack(from, m, step);
}

void core::on_ack(const endpoint& from, const ack& m, const step_context& step) {
  maps_.on_check(table().present_at(from), m.map_check, m.sequence, step);
  const auto answered = detector_.on_ack(from, m, roster_.table());
  if (const auto* relayed = std::get_if<relay>(&answered)) {
    send_with_news(relayed->asker, datagrams_.begin(make_ack(relayed->asker_sequence, step)), {}, step);
  } else if (const auto* checked = std::get_if<check>(&answered)) {
    if (checked->twin != 0) {
      if (checked->target == self_.id()) self_.on_twin_ack(checked->twin, step.now);
      return check_twin(confirm_twin(*checked, roster_.table(), step), step);
    }
    list_verifier::on_ack(roster_.table().find(checked->target), checked->addressee);
    names_.on_ack(checked->target, checked->addressee, step);
    if (const member_row* row = table().find(checked->target)) {
      if (checked->farewell) leave_.on_ack(*row);
      publish_address(addresses_.on_observed(*row, m.seen_at, step), step);
    }
    compare(m.digests, from, step);
  } else if (const auto* probed = std::get_if<failure_detector::probe_success>(&answered)) {
    list_verifier::on_ack(roster_.table().find(probed->target), detector_.current()->addressee);
    names_.on_ack(probed->target, detector_.current()->addressee, step);
    member_row* row = probed->is_detour ? roster_.table().find(probed->target) : nullptr;
    if (row != nullptr && row->present()) {
      paths_.on_detour(*row, step);
      check_member(*row, step);  // perhaps only one datagram was lost
    }
    compare(m.digests, from, step);
  }
}

/// Another process answers at the address of the member that was pinged, so that member is gone. But if the two publish
/// one address, the answer says nothing about the member. Then it can refute, as any suspicion.
void core::on_stranger(const endpoint& from, const stranger& m, const step_context& step) {
  member_row* row = detector_.on_stranger(from, m, roster_.table());
  if (row == nullptr) return;
  if (row->shares_address) return suspect(*row, step);
  declare_failed(*row, step);
}

ping core::make_ping(std::uint32_t sequence, std::uint32_t addressee, const step_context& step) const {
  return {.sequence = sequence,
          .addressee = addressee,
          .sender = self_.name(),
          .digests = own_digests(step),
          .map_check = maps_.check(sequence)};
}

ack core::make_ack(std::uint32_t sequence, const step_context& step, const endpoint& seen_at) const {
  return {sequence, own_digests(step), seen_at, maps_.check(sequence)};
}

message_body core::plain_answer(const ping& m, const step_context& step) const {
  if (m.addressee != self_.tag()) return stranger{m.sequence};
  return make_ack(m.sequence, step);
}

void core::send_ping(const connection& to, std::uint32_t sequence, std::uint32_t addressee, const member_row* target,
                     const step_context& step) {
  datagram_writer writer = datagrams_.begin(make_ping(sequence, addressee, step));
  const node_id included = add_accusation(writer, target, step);
  // Others must learn of this process, too, if a later one uses its id.
  if (self_.has_rival()) writer.add(self_.own_claim());
  send_with_news(to, writer, included, step);
}

/// Lifeguard's buddy system: a ping or ack to a member that is suspected or declared failed here carries that claim, so
/// that the member can refute it. Returns its id if the claim was added.
node_id core::add_accusation(datagram_writer& writer, const member_row* receiver, const step_context& step) const {
  const bool is_accused = receiver != nullptr && receiver->standing.state != member_state::alive;
  return is_accused && writer.add(roster_.claim_about(*receiver, step)) ? receiver->key : node_id{};
}

/// Sends one ping now, besides the regular probe. The system chooses the source address: if members cannot reach the
/// advertised one, their acks to this ping still arrive, and name the right one. Returns false if too many wait.
bool core::check_member(const member_row& row, const step_context& step) {
  const auto sequence = detector_.add_check(member_check(row), counters_);
  if (sequence) send_ping(connection::datagram(row.at()), *sequence, row.tag(), &row, step);
  return sequence.has_value();
}

void core::check_twin(const std::optional<check>& what, const step_context& step) {
  if (!what) return;
  const auto sequence = detector_.add_check(*what, counters_);
  if (sequence) send_ping(datagrams_.way_to(what->at), *sequence, what->addressee, nullptr, step);
}

void core::send_farewells(const step_context& step) {
  for (const member_row* row : leave_.expire(step)) {
    datagram_writer writer = datagrams_.begin(make_ping(detector_.add_farewell(*row, counters_), row->tag(), step));
    const node_id included = writer.add(self_.own_claim()) ? self_.id() : node_id{};
    send_with_news(datagrams_.way_to(row->at()), writer, included, step);
  }
}

// ---- claims ----

/// Returns false if the screen has held the claim back.
bool core::receive_claim(claim heard, claim_source how, const claim_sender& sender, const step_context& step) {
  verifier_.on_claim(heard, sender, roll_call_.may_be_cut_off(step.now), roster_.table(), step);
  if (!screen_.admit(heard, sender, verifier_.has_just_returned(step.now), datagrams_, step)) return false;
  apply(heard, how, step);
  return true;
}

void core::apply(const claim& heard, claim_source how, const step_context& step) {
  if (heard.about == self_.id()) {
    const auto reaction = self_.on_claim(heard, config_, step.now, counters_);
    if (reaction.is_refutation) {
      detector_.on_own_refutation();
      unmet_.on_lost_contact();
      addresses_.on_own_refutation(step.now);
    }
    return carry_out(reaction.action, step);
  }
  const auto [what, row, next] = roster_.weigh(heard, how, step);
  switch (what) {
    case ruling::kind::ignore: return;
    case ruling::kind::confirm: return gossip_.add_claim(row->key);
    case ruling::kind::contact: check_member(*row, step); return;
    case ruling::kind::insert: return insert_member(heard, next, how, step);
    case ruling::kind::restart: return restart_member(*row, heard, step);
    case ruling::kind::update: return update_member(*row, next, heard, step);
    case ruling::kind::expel: return declare_failed(*row, step);
    case ruling::kind::verify:
      update_member(*row, next, heard, step);
      if (!check_member(*row, step) && !mutant(mutation::verifies_without_ping)) return;
      return roster_.shorten_suspicion(*row, heard.accuser, step);
  }
}

void core::insert_member(const claim& heard, const standing& first, claim_source how, const step_context& step) {
  const member_row* before = table().present_at(heard.facts->at);
  const node_id replaced = before == nullptr ? node_id{} : before->key;
  const bool due = counts_from_facts(1);
  member_row& row = roster_.insert(heard, first, step);
  verifier_.on_added(row, step);
  row.due = due;
  events_.begin_life(row.key, heard.boot, heard.facts->events_sent);
  unmet_.on_process(row);
  if (first.state != heard.state) gossip_.add_claim(row.key);  // the roster has corrected the claim
  if (!row.present()) return;                                  // a tombstone: not reported to the application
  on_joined(row, step);
  roster_.enter_state(row, {}, heard.accuser, step);
  // A new member does not pass on its first view. In a large cluster that would take minutes, and all members know it.
  if (how != claim_source::introduction) gossip_.add_claim(row.key);
  // Only one process listens at an address. Ping the previous owner by its tag: if the new member answers instead, the
  // previous owner is gone.
  if (replaced.is_none()) return;
  if (const member_row* old = table().find(replaced)) check_member(*old, step);
}

void core::restart_member(member_row& row, const claim& heard, const step_context& step) {
  check_twin(twin_of_restarted(row, heard), step);
  deliver(event_repair_.on_restart(row, events_, step.now), step);
  row.due = counts_from_facts(2);  // one of these may be the member itself
  roster_.restart(row, heard, step);
  unmet_.on_process(row);
  verifier_.on_changed(row, step);
  events_.begin_life(row.key, heard.boot, heard.facts == nullptr ? 0 : heard.facts->events_sent);
  gossip_.add_claim(row.key);
  if (!row.present()) return;
  on_joined(row, step);
  roster_.enter_state(row, {}, heard.accuser, step);
}

void core::update_member(member_row& row, const standing& next, const claim& heard, const step_context& step) {
  const bool was_gone = !row.present();
  const auto change = roster_.update(row, next, heard, step);
  verifier_.on_changed(row, step);
  gossip_.add_claim(row.key);
  if (!row.present()) {
    event_repair_.on_member_gone(row, events_);
    if (next.state == member_state::failed) gossip_.drop_failures_if_alone(table());
  } else if (was_gone) {
    unmet_.on_lost_contact();
    on_joined(row, step);
    if (roster_.may_have_forgotten()) screen_.report_absence(row, datagrams_, step);
    if (reconnector_.on_member_back(step)) streams_.open(stream_purpose::exchange, row.at(), step);
  }
  const bool is_alive = next.state == member_state::alive;
  if (is_alive && change.before != member_state::alive) path_monitor::on_refutation(row, step);
  roster_.enter_state(row, change, heard.accuser, step);
  if (is_alive) addresses_.on_alive_claim(row, step);
}

void core::on_joined(member_row& row, const step_context& step) {
  row.sent_before = events_.start_position();
  detector_.add_target(row, random_);
  const auto missed = row.introduced ? std::nullopt : unmet_senders::on_introduced(row, event_repair_.ended(), events_);
  event_repair_.on_member_back(row);
  roster_.report_joined(row, step);
  if (missed) deliver({*missed}, step);
  for (const member_row* each : names_.on_joined(row, step)) check_member(*each, step);
}

/// True if this node knows at least `known` members and is not being introduced. Then it takes the start position for a
/// new member's events from the member's own facts.
bool core::counts_from_facts(std::size_t known) const {
  return present() >= known && !streams_.is_introducing();
}

void core::suspect(const member_row& row, const step_context& step) {
  if (row.standing.state == member_state::alive) gossip_.add_group_claim(row.key, config_);
  apply(accusation_of(row, member_state::suspect, self_), claim_source::gossip, step);
}

void core::declare_failed(member_row& row, const step_context& step, bool is_gossiped) {
  ARTILLERY_INVARIANT(row.present());
  ++counters_.failures_declared;
  if (is_gossiped) gossip_.add_group_claim(row.key, config_);
  const claim failure = accusation_of(row, member_state::failed, self_);
  update_member(row, {failure.boot, failure.incarnation, failure.state}, failure, step);
  if (!is_gossiped) gossip_.remove_claim(row.key);
}

/// The record of a member's events and messages is kept as long as its row: if it comes back, they must not be
/// delivered again.
void core::reap(const step_context& step) {
  const auto retire = [&](const node_id& id) {
    gossip_.remove_claim(id);
    detector_.remove_target(*roster_.table().find(id));
  };
  const auto [buried, forgotten] = roster_.reap(step);
  for (const node_id& id : buried) retire(id);
  for (const node_id& id : forgotten) {
    retire(id);
    events_.forget(id);
    event_repair_.forget(id);
    messages_.forget(id, step);
    roster_.erase(id);
  }
}

void core::carry_out(self_action action, const step_context& step) {
  if (action == self_action::none) return;
  if (action == self_action::ping_rival) return check_twin(self_.rival_check(), step);
  if (action == self_action::publish_new_boot) {
    events_.restamp(self_.boot());
    messages_.give_up_spoken(step);
    queries_.stop_repeating();
  }
  self_.renew_facts(events_.start_position());
  gossip_.add_claim(self_.id());
  gossip_.add_group_claim(self_.id(), config_);
}

/// Returns false if this node already publishes that address.
bool core::publish_address(const endpoint& address, const step_context& step) {
  if (address == self_.address()) return false;
  const endpoint before = self_.address();
  carry_out(self_.move_to(address), step);
  addresses_.report_move(before, step);
  return true;
}

// ---- dissemination and anti-entropy ----

/// Fills a datagram with news and sends it. The claim about `included` is already in it.
void core::send_with_news(const connection& to, datagram_writer writer, const node_id& included,
                          const step_context& step) {
  gossip_.piggyback(writer, 1, included, news(), datagrams_.budget(), step);
  datagrams_.send(to, writer, step);
}

/// After a large datagram, sends a ping of the largest size to each receiver whose path is not known.
void core::measure_paths(const disseminator::round& sent, const step_context& step) {
  if (datagrams_.is_small(sent.size)) return;
  for (const endpoint& to : sent.targets) {
    member_row* row = roster_.table().present_at(to);
    if (row == nullptr || !row->path.needs_measuring(step.now)) continue;
    const std::uint32_t sequence = detector_.next_sequence();
    row->path.measure(sequence, step.now);
    datagram_writer writer = datagrams_.begin(make_ping(sequence, row->tag(), step), config_.datagram_max);
    writer.fill(row->name());
    datagrams_.send(to, writer, step);
  }
}

digests core::own_digests(const step_context& step) const {
  return {.view = view_digest(step), .events = events_.digest(self_.name(), self_.boot(), table())};
}

/// Compares the digests of another member with the own ones. If they differ although no news is in transit, one of the
/// two members has missed something.
void core::compare(const digests& theirs, const endpoint& from, const step_context& step) {
  if (mutant(mutation::no_digest_repair)) return;
  if (!self_.is_running()) return;
  const digests ours = own_digests(step);
  const member_row* row = table().present_at(from);
  if (row != nullptr && !row->takes_datagrams()) {
    // One exchange over TCP shows what differs. Missing events are then fetched.
    if (theirs != ours && view_repair_.try_begin(step)) streams_.open(stream_purpose::exchange, from, step);
    return;
  }
  if (theirs.view != ours.view && !gossip_.has_claims()) view_repair_.on_difference(from, datagrams_, step);
  if (row != nullptr) unmet_.on_contact(*row, datagrams_, step);
  if (row != nullptr) event_repair_.ask_about_ended(*row, events_, datagrams_, step);
  if (theirs.events == ours.events) return event_repair_.on_agreement(step.now);
  event_repair_.on_difference(from, gossip_.has_events(), events_, datagrams_, step);
}

void core::on_push_pull(stream& by, const push_pull& m, const step_context& step) {
  // Applying a claim may open streams, so this one must be looked up again afterwards.
  const std::uint64_t number = by.number;
  const auto how = state_exchange::on_part(by, m, streams_);
  if (!how) return streams_.close(number, step);
  // The first entry of the first part is the sender's own claim.
  if (!by.introduced && !m.entries.empty()) {
    by.introduces |= present() == 0;
    const claim& sender = m.entries.front().claim;
    if (!stream_table::verify_peer(by, sender.about, step)) return abort_stream(by, step);
    by.sender = claim_screen::sender_of(sender.about, *how, roster_, step);
    if (m.answer && m.joining) verifier_.on_unlisted(roster_.table(), step);
    receive_claim(sender, *how, claim_sender{by.sender}, step);
    if (!roster_.admits(sender, config_)) return streams_.close(number, step);
    streams_.find(number)->introduced = true;
    streams_.find(number)->who = sender.about;
  }
  const bool introduces = streams_.is_introducing();
  const node_id partner = streams_.find(number)->who;
  const claim_sender from = streams_.find(number)->sender;
  for (const push_pull_entry& entry : m.entries) {
    if (!receive_claim(entry.claim, *how, from, step)) joining_.on_screened(partner, entry.claim);
    const bool has_met = entry.claim.about == partner && !state_exchange::is_for_earlier_process(m, step);
    const std::uint64_t base = has_met ? m.before_you : entry.events_base;
    state_exchange::learn_base(entry, base, introduces, roster_.table(), events_, step);
  }
  stream* current = streams_.find(number);
  if (current != nullptr) joining_.on_view(*current, m, step);
  if (!m.last || current == nullptr) return;
  if (m.answer || !self_.is_running()) return streams_.close(number, step);
  state_exchange::send_view(*current, true, roster_, events_, streams_, step);
}

void core::try_seeds(const step_context& step) {
  for (const endpoint& address : seeds_.expire(addresses_, step)) {
    const auto is_trying = [&](const stream& s) { return s.purpose == stream_purpose::join && s.peer == address; };
    if (streams_.find_if(is_trying) == nullptr) streams_.open(stream_purpose::join, address, step);
  }
}

// ---- user events ----

std::error_code core::may_publish(const std::string& topic) const {
  if (const auto error = self_.require_running()) return error;
  if (topic.empty() || topic.size() > topic_size_max) return errc::invalid_argument;
  if (!has_room(0)) return errc::would_overflow;
  return {};
}

void core::publish_event(std::string topic, bytes payload, std::shared_ptr<const question> asks,
                         const step_context& step) {
  ++counters_.events_broadcast;
  const auto place = events_.compose(self_.name(), self_.boot(), std::move(topic), std::move(payload), std::move(asks));
  gossip_.add_own_event(place, events_, step);
  // Members that know only this node's facts must know roughly how many events it has sent.
  if (events_.sent() - self_.published().events_sent >= sequence_jump_max / facts_per_jump) {
    carry_out(self_.next_incarnation(), step);
  }
  finish_input(step);
}

void core::on_event(event_record& record, const endpoint& from, const step_context& step) {
  if (record.origin == self_.name()) {
    if (record.boot == self_.boot()) events_.raise_sent(record.sequence);
    return;
  }
  const member_row* origin = known_sender(record.origin, record.boot, step);
  if (origin == nullptr) return;
  if (record.fetch_size > 0) return fetches_.on_notice(*origin, record, from, events_, step);
  std::vector<event> ready;
  std::uint64_t place = 0;
  const bool wanted = record.question == nullptr || is_asked(*record.question, self_.name(), self_.published().tags);
  switch (events_.receive(*origin, std::move(record), wanted, step.now, ready, place)) {
    case user_events::reception::duplicate: ++counters_.events_duplicate; break;
    case user_events::reception::refused: ++counters_.refused_forged; break;
    case user_events::reception::fresh:
      ++counters_.events_received;
      gossip_.relay_event(place, step);
      break;
  }
  deliver(std::move(ready), step);
}

void core::on_event_summary(const endpoint& from, const event_summary& m, const step_context& step) {
  event_repair_.on_summary(from, m, events_, datagrams_, step);
  if (!m.answer && !m.complete) unmet_.on_question(m, event_repair_.ended(), datagrams_, step);
}

void core::expire_events(const step_context& step) {
  fetches_.delay_gaps(events_, step.now);
  std::vector<event> ready;
  std::vector<node_id> missed;
  events_.expire(step.now, config_.gap_wait, config_.gossip_interval, ready,
                 [&](const node_id& origin) { missed.push_back(origin); });
  deliver(std::move(ready), step);
  for (const node_id& origin : missed) event_repair_.request(origin, events_, fetches_, datagrams_, step);
}

void core::deliver(std::vector<event> ready, const step_context& step) {
  for (event& e : ready) {
    if (const gap* skipped = std::get_if<gap>(&e)) counters_.events_skipped += skipped->count;
    const auto* asked = std::get_if<membership::query>(&e);
    if (asked == nullptr || queries_.admit(*asked, step)) step.out.deliver(std::move(e));
  }
}

// ---- inspection ----

member core::self() const {
  member me = self_.snapshot();
  if (self_.is_idle()) {
    me.name = config_.name;
    me.tags = config_.tags;
  }
  return me;
}

std::vector<member> core::members() const {
  std::vector<member> all;
  all.reserve(table().size() + 1);
  all.push_back(self());
  for (const member_row& row : table()) {
    if (row.is_listed()) all.push_back(to_member(row));
  }
  return all;
}

std::vector<endpoint> core::contacts(std::size_t max) const {
  return seeds_.contacts(max, table());
}

std::size_t core::held() const noexcept {
  return datagrams_.held() + streams_.size() + events_.kept_count() + fetches_.size() + messages_.load().messages() +
         messages_.links() + queries_.held() + detector_.held() + gossip_.held() + seeds_.size() + maps_.held();
}

void core::check_invariants() const {
  roster_.check_invariants(self_.id(), config_);
  detector_.check_invariants();
  ARTILLERY_INVARIANT(maps().weight() <= config_.maps_bytes_max);
  ARTILLERY_INVARIANT(seeds_.size() <= config_.seeds_max);
  ARTILLERY_INVARIANT(messages_.load().count <= config_.messages_max * total_limit_factor);
  ARTILLERY_INVARIANT(events_.kept_count() <= config_.events_kept_max + config_.broadcasts_max);
}

std::uint64_t core::hash(time_point now) const {
  detail::state_hash into;
  const auto add = [&](const auto&... part) { (part.hash(into, now), ...); };
  add(datagrams_, streams_, addresses_, events_, fetches_, messages_, queries_, loss_tests_, maps_);
  add(self_, roster_, detector_, gossip_, view_repair_, exchange_, seeds_, reconnector_, leave_);
  add(verifier_, screen_, unmet_);
  joining_.hash(into, now);
  paths_.hash(into);
  names_.hash(into);
  roll_call_.hash(into, now);
  event_repair_.hash(into, now, config_);
  return into.add(should_have_run(now) - now).value();
}

}  // namespace artillery::membership
