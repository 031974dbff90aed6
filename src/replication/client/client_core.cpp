#include "replication/client/client_core.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "base/codec/crc32c.hpp"
#include "base/codec/wire.hpp"
#include "base/state_hash.hpp"
#include "replication/client/knobs.hpp"
#include "replication/model/log_window.hpp"
#include "replication/mutant.hpp"
#include "replication/wire/put_series.hpp"

namespace artillery::replication {
namespace {

/// Number of differences that are remembered, so that each is reported once.
constexpr std::size_t differences_kept_max = 16;

/// Returns how long a read may wait for its answer while answers, or parts of a long one, arrive ahead of it. Another
/// attempt would only add to a full path. Nothing if the usual timeout applies. That is so once the read was overtaken,
/// since its replica waits for another one: a later read is answered, or as many as were sent up to this one.
std::optional<time_point> answer_due_at(const client_request& read, const peer_table& peers,
                                        duration timeout) noexcept {
  const auto from = std::find_if(peers.begin(), peers.end(),
                                 [&](const client_peer& each) { return each.link.number() == read.stream; });
  if (from == peers.end()) return std::nullopt;
  const client_peer::exchange& stream = from->stream;
  const time_point moved_at = std::max(stream.reads_answered < read.place ? stream.part_came_at : time_point::min(),
                                       stream.pace.answered < read.place ? stream.answer_came_at : time_point::min());
  return moved_at == time_point::min() ? std::nullopt : std::optional{moved_at + timeout};
}

/// The head could never take a series whole that has more puts than it keeps results. After a lost answer, the client
/// would repeat it in vain. `results_max` is 0 until the settings have arrived on a new link.
void fit_series(client_request& op, std::uint64_t results_max) {
  const std::uint64_t puts_max = std::max<std::uint64_t>(results_max, 1);
  if (op.puts <= puts_max || mutant(mutation::series_beyond_results)) return;
  op.puts = static_cast<std::size_t>(puts_max);
  op.what.value = first_of_series(op.what.value, op.puts);
  op.checksum = detail::crc32c(op.what.value);
}

bool is_whole_series(const client_request& op, const write_reply& reply) {
  const auto outcome = decode_outcome(reply.outcome);
  return outcome && outcome->numbers == std::vector{static_cast<std::int64_t>(op.puts)};
}

}  // namespace

std::error_code client_core::check(const client_config& config) {
  return config.validate().empty() ? std::error_code{} : make_error_code(errc::invalid_configuration);
}

client_core::client_core(const client_config& config, detail::random random)
    : config_{config},
      cluster_{detail::cluster_tag(config.cluster)},
      random_{random},
      peers_{config},
      session_{{config.retry_min, config.retry_max}} {}

void client_core::start(time_point now, client_effects& out) {
  running_ = true;
  for (client_peer& each : peers_) tend(each, now, out);
}

void client_core::stop(time_point now, client_effects& out) {
  while (!requests_.empty()) give_up(*requests_.begin(), out);
  if (const client_peer* const to = writer(); session_.is_open() && to != nullptr && to->link.open()) {
    peers_.send(*to,
                write_request{.request = session_request,
                              .what = write_request::kind::close_session,
                              .session = session_.id(),
                              .when = {},
                              .key = {},
                              .value = {}},
                out);
  }
  session_.close();
  log_calls_.close_all(log_call_step(now, out));
  for (client_peer& each : peers_) each.link.close(now, random_, out);
  running_ = false;
}

// --- the user's calls ---

void client_core::read(request_id request, const bytes& key, const consistency& level, const routing& where,
                       const session_token& after, std::optional<time_point> deadline, time_point now,
                       client_effects& out) {
  if (key.empty() || key.size() > key_size_max) return out.answer(request, errc::invalid_argument, read_result{});
  if (is_queue_full()) return out.answer(request, errc::would_overflow, read_result{});
  client_request& op = requests_.add(request, request_queue::kind::read);
  op.object = key;
  op.level = level;
  op.where = where;
  op.after = after;
  op.deadline = deadline;
  submit(op, now, out);
}

void client_core::write(request_id request, const replication::write& what, std::optional<time_point> deadline,
                        time_point now, client_effects& out, acknowledgement ack) {
  if (what.key.empty() || what.key.size() > key_size_max) {
    return out.answer(request, errc::invalid_argument, write_result{});
  }
  if (is_too_large(what)) return out.answer(request, errc::too_large, write_result{});
  if (is_queue_full()) return out.answer(request, errc::would_overflow, write_result{});
  client_request& op = requests_.add(request, request_queue::kind::write);
  op.object = what.key;
  op.what = what;
  op.ack = ack;
  op.checksum = detail::crc32c(what.value);
  op.deadline = deadline;
  submit(op, now, out);
}

void client_core::query(request_id request, const replication::query& asked, const consistency& level,
                        const routing& where, const session_token& after, std::optional<time_point> deadline,
                        time_point now, client_effects& out) {
  if (const std::error_code error = check_query(asked).error) return out.answer(request, error, read_result{});
  if (is_queue_full()) return out.answer(request, errc::would_overflow, read_result{});
  const bool is_poll = asked.what == replication::query::kind::changes;
  client_request& op = requests_.add(request, is_poll ? request_queue::kind::poll : request_queue::kind::read);
  op.is_encoded = true;
  op.is_of_log = asked.what == replication::query::kind::log_window;
  op.reached = asked.after;
  op.object = encode_query(asked);
  op.level = level;
  op.where = where;
  op.after = after;
  op.deadline = deadline;
  submit(op, now, out);
}

void client_core::execute(request_id request, bytes plan, acknowledgement ack, std::optional<time_point> deadline,
                          time_point now, client_effects& out) {
  if (is_queue_full()) return out.answer(request, errc::would_overflow, write_result{});
  const auto what = is_session_upkeep(plan) ? request_queue::kind::urgent_write : request_queue::kind::write;
  client_request& op = requests_.add(request, what);
  op.is_encoded = true;
  op.ack = ack;
  op.is_of_log = is_log_append(plan);
  op.puts = puts_of_series(plan);
  op.checksum = detail::crc32c(plan);
  op.what.value = std::move(plan);
  op.deadline = deadline;
  submit(op, now, out);
}

void client_core::submit(client_request& op, time_point now, client_effects& out) {
  ARTILLERY_INVARIANT(op.key != session_request);
  op.rest = detail::backoff{{config_.retry_min, config_.retry_max}};
  op.asked_at = now;
  if (peers_.finds_only_other_clusters()) return refuse(op, errc::wrong_cluster, out);
  if (admission_of(op).refuses(op.times(), requests_.queued_like(op) - 1)) return refuse(op, errc::would_overflow, out);
  if (op.deadline) requests_.arm(op, *op.deadline);
  // No attempt times this write while it waits for a session or a link.
  if (!op.is_read && (!peers_.has_view() || peers_.view_may_change()) && (!session_.is_open() || !can_write()))
    requests_.arm(op, now + config_.attempt_timeout);
  pump(now, out);
}

void client_core::cancel(request_id request, time_point now, client_effects& out) {
  finish(request);
  pump(now, out);
}

// --- calls of a replicated log ---

caller_step client_core::log_call_step(time_point now, client_effects& out) noexcept {
  return {now, out, out, cluster_, config_.chain, view().epoch, {log_node_, 0}, log_frame_, counters_.malformed};
}

void client_core::call_log(request_id request, const node_id& from, const endpoint& to, bytes payload, time_point now,
                           client_effects& out) {
  log_node_ = from;
  log_calls_.call(
      request, to, std::move(payload), [this] { return peers_.take_stream_number(); }, log_call_step(now, out));
}

/// The log needs each new view, although no read or write may fail.
void client_core::log_answered(const connection& from, const bytes& frame, time_point now, client_effects& out) {
  const auto header = decode_header(frame);
  if (header && header->kind == frame_kind::call && header->epoch != view().epoch)
    peers_.doubt_view(config_.retry_min, now, out);
  log_calls_.receive(from, frame, log_call_step(now, out));
}

// --- links ---

/// Whether a silent link is probed. If only polls wait, the other links are left alone.
bool client_core::watched(const client_peer& which) const noexcept {
  return requests_.awaits_answers(which.stream.has_polled) || !peers_.has_view() || session_.is_opening();
}

void client_core::tend(client_peer& which, time_point now, client_effects& out) {
  if (peers_.is_idle_contact(which)) return;
  switch (which.link.due(now, watched(which))) {
    case outgoing_link::action::none: return;
    case outgoing_link::action::connect: ++counters_.links_opened; return peers_.connect(which, now, out);
    case outgoing_link::action::probe: which.link.probed(now); return peers_.send(which, frame_kind::ping, out);
    case outgoing_link::action::close: return drop(which, now, out);
  }
}

void client_core::link(const connection& which, link_state state, time_point now, client_effects& out) {
  client_peer* at = peers_.find(which.number);
  if (at == nullptr) return log_calls_.link_changed(which.number, state, log_call_step(now, out));
  switch (state) {
    case link_state::up:
      at->link.connected(now);
      return peers_.greet(*at, cluster_,
                          {.role = link_role::client, .chain = config_.chain, .epoch = view().epoch, .from = {}}, out);
    case link_state::down: return lost(*at, now, out);
    case link_state::congested: return at->link.set_congested(true);
    case link_state::writable: at->link.set_congested(false); return unpark(now, out);
  }
}

void client_core::lost(client_peer& which, time_point now, client_effects& out) {
  ++counters_.links_lost;
  const std::uint64_t stream = which.link.number();
  which.link.lost(now, random_);
  write_router_.on_lost(stream, now);
  if (stream == session_.stream()) session_.cancel_opening(now);
  for (client_request& op : requests_) {
    if (op.state == request_phase::sent && op.stream == stream) requests_.requeue(op);
  }
  doubt_view(now, out);
  pump(now, out);
}

void client_core::drop(client_peer& which, time_point now, client_effects& out) {
  const std::uint64_t stream = which.link.number();
  lost(which, now, out);
  out.close(stream);
}

void client_core::malformed(client_peer& which, time_point now, client_effects& out) {
  ++counters_.malformed;
  drop(which, now, out);
}

void client_core::receive(const connection& from, const bytes& frame, time_point now, client_effects& out) {
  client_peer* at = peers_.find(from.number);
  if (at == nullptr && log_calls_.has(from.number)) return log_answered(from, frame, now, out);
  if (at == nullptr) return;  // closed by this side: ignore frames that were still in flight
  at->link.heard(now);
  if (!at->link.open()) return welcomed(*at, from.certified, frame, now, out);
  const auto header = decode_header(frame);
  if (!header) return malformed(*at, now, out);
  // A replica may have been forced into another chain since it got a read.
  const bool answers_read = header->kind == frame_kind::read_reply || header->kind == frame_kind::query_reply;
  if (answers_read && header->epoch != 0 && peers_.is_of_other_chain(header->epoch)) return drop(*at, now, out);
  switch (header->kind) {
    case frame_kind::read_reply: return read_answered(*at, frame, now, out);
    case frame_kind::query_reply: return query_answered(*at, frame, now, out);
    case frame_kind::write_reply: return write_answered(*at, frame, now, out);
    case frame_kind::view_reply: at->stream.owes_view = false; return adopt(frame, now, out);
    case frame_kind::ping: return peers_.send(*at, frame_kind::pong, out, padding_of(frame));
    case frame_kind::pong: return read_router::on_pong(*at, now);
    case frame_kind::settings: return settings_told(*at, frame, now, out);
    default: return malformed(*at, now, out);
  }
}

void client_core::transfer(const connection& which, artillery::transfer what, time_point now, client_effects& out) {
  client_peer* const at = peers_.find(which.number);
  log_calls_.note_progress(which.number, now);
  if (at == nullptr || mutant(mutation::long_frames_are_silence)) return;
  at->link.heard(now);
  if (what != artillery::transfer::arriving || !at->link.open()) return;
  at->stream.part_came_at = now;
  if (!reassurance_due(at->link.reassured_at(), now)) return;
  peers_.send(*at, frame_kind::pong, out);
}

void client_core::welcomed(client_peer& which, const certified_peer& by, const bytes& frame, time_point now,
                           client_effects& out) {
  std::error_code error;
  const auto message = decode_welcome(frame, cluster_, error);
  if (error == errc::wrong_cluster) return refused_by_other_cluster(which, frame, now, out);
  if (!message) return malformed(which, now, out);
  note_difference({"chain", config_.chain, message->chain}, which.link.to(), out);
  if (!may_be(by, message->from.node)) {
    note_difference({"certificate", 0, static_cast<std::uint64_t>(by.role)}, which.link.to(), out);
    return drop(which, now, out);
  }
  if (message->status != reply_status::ok || message->chain != config_.chain) return drop(which, now, out);
  which.link.welcomed();
  which.greeted = message->from;
  which.stream.version = message->speaks;
  if (&which == peers_.head()) write_router_.drop_relay();
  const std::uint64_t stream = which.link.number();
  if (peers_.shows_new_chain(*message, which.link.to(), config_)) forget_chain(now, out);
  client_peer* const still = peers_.find(stream);
  if (still != nullptr && message->epoch > view().epoch) peers_.ask_view(*still, out);
  unpark(now, out);
}

// --- settings ---

void client_core::settings_told(client_peer& by, const bytes& frame, time_point now, client_effects& out) {
  const auto told = decode_settings(frame);
  if (!told) return malformed(by, now, out);
  by.stream.settings = *told;
  if (&by != peers_.head()) return;
  // It does no harm if the chain accepts larger values than this client.
  const std::uint64_t taken = told->takes.size;
  if (taken < config_.value_size_max)
    note_difference({"value_size_max", config_.value_size_max, taken}, by.link.to(), out);
  pump(now, out);
}

void client_core::note_difference(const settings_difference& what, const endpoint& who, client_effects& out) {
  const bool is_known = std::find(differences_.begin(), differences_.end(), what) != differences_.end();
  if (what.own == what.others || what.others == 0 || is_known) return;
  if (differences_.size() == differences_kept_max) differences_.erase(differences_.begin());
  differences_.push_back(what);
  out.differs(what, who);
}

void client_core::refused_by_other_cluster(client_peer& by, const bytes& welcome, time_point now, client_effects& out) {
  by.stream.is_of_other_cluster = true;
  other_cluster_ = cluster_name_of(welcome);
  note_difference({"cluster", cluster_, cluster_of(welcome)}, by.link.to(), out);
  malformed(by, now, out);
  if (!peers_.finds_only_other_clusters()) return;
  while (!requests_.empty()) refuse(*requests_.begin(), errc::wrong_cluster, out);
}

/// Whether the write exceeds the limit of this client, or that of the head, which would refuse it.
bool client_core::is_too_large(const replication::write& what) const noexcept {
  const client_peer* const to = writer();
  const std::uint64_t taken = to == nullptr ? 0 : to->stream.settings.takes.size;
  return what.value.size() > config_.value_size_max || (taken != 0 && what.value.size() > taken);
}

/// The head keeps this many results per session, and would refuse further writes.
std::uint64_t client_core::writes_at_once() const noexcept {
  const client_peer* const to = writer();
  const std::uint64_t results = to == nullptr ? 0 : to->stream.settings.results_per_session_max;
  const std::uint64_t most = knobs::writes_in_flight_max.value(config_.writes_in_flight_max);
  return results == 0 ? most : std::min(most, results);
}

// --- view ---

/// The view seems outdated. That matters only while requests wait.
void client_core::doubt_view(time_point now, client_effects& out) {
  if (requests_.empty()) return peers_.trust_view();
  peers_.doubt_view(config_.retry_min, now, out);
}

/// An attempt has no answer in time. The replicas that are asked for the view then probe the head. On a chain that is
/// only slow, every call gets here, and as many answers with the whole view would slow it further.
void client_core::report_delay(time_point now, client_effects& out) {
  peers_.doubt_view(config_.retry_max, now, out);
}

void client_core::adopt(const bytes& frame, time_point now, client_effects& out) {
  auto chosen = decode_view(frame);
  if (!chosen || chosen->chain != config_.chain || check_view(*chosen)) {
    ++counters_.malformed;
    return;
  }
  if (chosen->epoch <= view().epoch || peers_.is_of_other_chain(chosen->epoch)) return;
  read_timeouts_.suspend();
  write_timeouts_.suspend();
  ++counters_.views;
  write_router_.drop_relay();
  // The replica that was asked for a session may no longer be the head. Its answer would then be ignored, so ask again.
  session_.cancel_opening(now);
  peers_changed(peers_.adopt(std::move(*chosen), config_), now, out);
}

void client_core::change_contacts(std::vector<endpoint> contacts, time_point now, client_effects& out) {
  config_.replicas = std::move(contacts);
  std::vector<client_peer> before = peers_.update_contacts(config_);
  if (running_) peers_changed(std::move(before), now, out);
}

/// Drops the view and the session: the chain is not the one that was known before.
void client_core::forget_chain(time_point now, client_effects& out) {
  peers_.forget_view();
  session_.end(now);
  std::vector<request_id> numbered;
  for (const client_request& op : requests_) {
    if (op.number != 0) numbered.push_back(op.key);
  }
  for (const request_id request : numbered) give_up(*requests_.find(request), out);
  peers_changed(peers_.keep_only_contacts(config_), now, out);
}

void client_core::peers_changed(std::vector<client_peer> before, time_point now, client_effects& out) {
  for (client_peer& old : before) {
    if (peers_.find(old.link.number()) == nullptr) old.link.close(now, random_, out);
  }
  for (client_request& op : requests_) {
    const client_peer* const to = peers_.find(op.stream);
    const bool is_lost = to == nullptr || to->node.is_none() ||
                         (!op.is_read && to != peers_.head() && !write_router_.is_relay(op.stream));
    if (op.state == request_phase::sent && is_lost) requests_.requeue(op);
  }
  for (client_peer& each : peers_) tend(each, now, out);
  unpark(now, out);
}

// --- sending ---

void client_core::pump(time_point now, client_effects& out) {
  if (requests_.queued() != 0) pump_reads(now, out);
  // Do this whatever else waits: `next_deadline` relies on it.
  if (session_.should_open(requests_, now) && can_write()) open_session(out);
  if (requests_.has_unsent() || requests_.has_queued_writes()) pump_writes(now, out);
}

bool client_core::is_queue_full() const {
  return knobs::queue_max.is_reached_by(requests_.queued(), config_.queue_max);
}

void client_core::pump_reads(time_point now, client_effects& out) {
  if (!peers_.has_view()) return;
  const std::size_t places =
      std::min({config_.reads_in_flight_max, read_admission_.places(now), read_admission_.places_for_answers(now)});
  while (client_request* const op = requests_.start_read(places)) {
    if (read_admission_.is_too_late(op->times(), requests_.reads_in_flight(), now)) {
      shed(*op, now, out);
    } else {
      send_read(*op, now, out);
    }
  }
}

void client_core::pump_writes(time_point now, client_effects& out) {
  const std::size_t bytes_max = config_.write_bytes_in_flight_max;
  while (client_request* const op = requests_.take_unsent(bytes_max)) send_write(*op, now, out);
  if (requests_.has_unsent() || !session_.is_open()) return;
  while (requests_.has_queued_writes() && can_write()) {
    client_request* const op = requests_.first_write();
    if (op == nullptr) continue;
    fit_series(*op, writer()->stream.settings.results_per_session_max);
    if (knobs::writes_in_flight_max.reached_if(!session_.has_room(*op, writes_at_once()))) return;
    if (!op->suits(writer()->stream.version)) {
      refuse_unsupported(*op, writer()->node, out);
      continue;
    }
    if (!op->is_encoded && is_too_large(op->what)) {  // it was queued before the limit was known
      refuse(*op, errc::too_large, out);
      continue;
    }
    const bool is_admitted = op->is_urgent || (requests_.has_room(*op, write_admission_.bytes_max()) &&
                                               requests_.writes_in_flight() < write_admission_.places(now));
    if (!is_admitted || !requests_.has_room(*op, bytes_max)) return;
    if (write_admission_.is_too_late(op->times(), requests_.writes_in_flight(), now)) {
      shed(*op, now, out);
      continue;
    }
    requests_.start_write(*op);
    session_.assign(*op);
    send_write(*op, now, out);
  }
}

void client_core::unpark(time_point now, client_effects& out) {
  for (client_request* op : requests_.unpark()) send_write(*op, now, out);
  pump(now, out);
}

bool client_core::can_write() const noexcept {
  const client_peer* const to = writer();
  return to != nullptr && to->link.can_send();
}

void client_core::open_session(client_effects& out) {
  const client_peer* const to = writer();
  session_.begin_opening(to->link.number());
  peers_.send(
      *to,
      write_request{
          .request = session_request, .what = write_request::kind::open_session, .when = {}, .key = {}, .value = {}},
      out);
}

void client_core::send_read(client_request& op, time_point now, client_effects& out) {
  if (op.has_answers) return end_poll(op, out);
  if (op.where.what() == routing::kind::nearest || op.where.what() == routing::kind::tagged)
    read_router_.measure_round_trips(peers_, now, out);
  client_peer* to = read_router_.choose(op, peers_, random_, now);
  if (to == nullptr) {
    requests_.park(op);
    if (read_router::is_unsupported(op, peers_)) return refuse(op, errc::unsupported_version, out);
    if (!read_router::is_unlisted(op, peers_)) return;
    // The replica may have joined since. A client without other requests would not learn of that, so ask.
    doubt_view(now, out);
    return requests_.retry_later(op, now, random_);
  }
  sent(op, *to, now);
  if (op.is_poll)
    to->stream.has_polled = true;
  else
    op.place = ++to->stream.reads_asked;
  peers_.send(*to,
              read_request{
                  .request = op.key, .level = op.level, .after = op.after, .key = op.object, .is_query = op.is_encoded},
              out);
}

void client_core::send_write(client_request& op, time_point now, client_effects& out) {
  const client_peer* const to = writer();
  requests_.park(op);
  if (to == nullptr || !to->link.can_send()) return;
  const bool knows_plans = to->stream.version >= stream_version_with_plans;
  if (op.is_encoded && !knows_plans) return;  // it waits for another head, until its deadline
  if (!requests_.has_room(op, config_.write_bytes_in_flight_max)) return requests_.await_room(op);
  sent(op, *to, now);
  if (mutant(mutation::retry_is_new_request) && op.attempts > 1 && op.session == session_.id()) session_.assign(op);
  write_request request{.request = op.key,
                        .what = op.is_encoded                      ? write_request::kind::plan
                                : op.what.what == write::kind::put ? write_request::kind::put
                                                                   : write_request::kind::erase,
                        .session = op.session,
                        .number = op.number,
                        .lowest = session_.lowest(op),
                        .when = op.what.when,
                        .key = op.object,
                        .value = op.what.value,
                        .checksum = op.checksum,
                        .is_acked_by_head = knows_plans && op.ack == acknowledgement::head};
  if (request.number == request.lowest && op.puts <= 1 && !request.is_acked_by_head) listen_at_tail(out);
  peers_.send(*to, request, out);
}

/// The tail can answer a single write sooner than the head, unless the head is on the client's own node.
void client_core::listen_at_tail(client_effects& out) {
  if (peers_.replicas().size() < 2 || peers_.head()->node == config_.local_node) return;
  client_peer& tail = peers_.replicas().back();
  if (tail.stream.listens_for == session_.id() || !tail.link.can_send() ||
      tail.stream.version < stream_version_with_tail_answers)
    return;
  tail.stream.listens_for = session_.id();
  peers_.send(tail, listen_request{session_.id()}, out);
}

void client_core::sent(client_request& op, const client_peer& to, time_point now) {
  if (op.attempts > 0) ++counters_.retries;
  const std::size_t in_flight = op.is_read ? requests_.reads_in_flight() : requests_.writes_in_flight();
  if (op.attempts == 0 && !op.is_poll) admission_of(op).on_sent(op.key, op.times(), in_flight <= 1, now);
  requests_.sent(op, to.link.number(), config_.attempt_timeout, now);
}

// --- answers ---

void client_core::read_answered(client_peer& from, const bytes& frame, time_point now, client_effects& out) {
  const auto reply = decode_read_reply(frame);
  if (!reply) return malformed(from, now, out);
  client_request* op = requests_.find(reply->request);
  if (op == nullptr || !op->is_poll) ++from.stream.reads_answered;
  if (reply->status == reply_status::ok) note_read_answer(reply->request, frame.size(), from, now);
  if (op == nullptr || !op->is_read) return;  // answered already, by an earlier attempt
  if (op->is_encoded && reply->status == reply_status::ok) return malformed(from, now, out);
  if (reply->result.found() && detail::crc32c(*reply->result.value) != reply->checksum) {
    ++counters_.checksum_mismatches;
    return drop(from, now, out);
  }
  if (reply->status != reply_status::ok) return refused(*op, reply->status, from, now, out);
  ++counters_.reads;
  read_router_.on_answer(*op, from, now);
  if (op->is_strong_read()) read_timeouts_.reset();
  peers_.trust_view();
  if (reply->result.local) ++counters_.local_reads;
  finish(reply->request);
  out.answer(reply->request, {}, reply->result);
  pump(now, out);
}

void client_core::query_answered(client_peer& from, const bytes& frame, time_point now, client_effects& out) {
  auto reply = decode_query_reply(frame);
  if (!reply) return malformed(from, now, out);
  client_request* const op = requests_.find(reply->request);
  if (op == nullptr || !op->is_read || !op->is_encoded) return;  // answered already, by an earlier attempt
  if (!op->is_poll && reply->result.part.goes_on) return malformed(from, now, out);
  peers_.trust_view();
  if (op->is_poll) {
    poll_answered(*op, std::move(reply->result), out);
  } else {
    ++from.stream.reads_answered;
    ++counters_.reads;
    note_read_answer(op->key, frame.size(), from, now);
    read_router_.on_answer(*op, from, now);
    if (op->is_strong_read()) read_timeouts_.reset();
    finish(reply->request);
    out.answer_query(reply->request, std::move(reply->result));
  }
  pump(now, out);
}

void client_core::note_read_answer(request_id request, std::size_t size, client_peer& from, time_point now) noexcept {
  from.stream.answer_came_at = now;
  read_admission_.on_answer(request, now, 1, size);
}

void client_core::poll_answered(client_request& poll, query_result&& result, client_effects& out) {
  // Another attempt has been answered, too.
  if (result.part.after != poll.reached.seq) return end_poll(poll, out);
  const request_id request = poll.key;
  poll.has_answers = true;
  poll.reached = result.found.as_of;
  if (!result.part.goes_on) finish(request);
  out.answer_query(request, std::move(result));
}

/// A poll that has had answers is not sent again. It ends without changes, and the next one begins at its position.
void client_core::end_poll(const client_request& poll, client_effects& out) {
  const request_id request = poll.key;
  query_result last{.found = {.as_of = poll.reached}, .part = {.after = poll.reached.seq}};
  finish(request);
  out.answer_query(request, std::move(last));
}

void client_core::write_answered(client_peer& from, const bytes& frame, time_point now, client_effects& out) {
  const auto reply = decode_write_reply(frame);
  if (!reply) return malformed(from, now, out);
  if (reply->number != 0) return tail_answered(*reply, now, out);
  if (reply->request == session_request) {
    if (from.link.number() != session_.stream()) return;
    if (reply->status == reply_status::stale_epoch || reply->status == reply_status::not_head)
      peers_.ask_view(from, out);
    if (reply->status == reply_status::not_head || reply->status == reply_status::unsettled)
      write_router_.on_refusal(from);
    if (session_.on_reply(*reply, now, random_)) {
      ++counters_.sessions;
      write_timeouts_.suspend();
    }
    if (reply->status == reply_status::invalid) refuse_writes(errc::invalid_argument, out);  // it may only read
    return pump(now, out);
  }
  if (reply->status == reply_status::ok) session_.on_write_answered();  // even if the write was given up
  client_request* op = requests_.find(reply->request);
  if (op == nullptr && reply->status == reply_status::ok) write_admission_.on_answer(reply->request, now);
  if (op == nullptr || op->is_read) return;
  if (is_unknown_to_head(*op, *reply, from)) {
    refuse_unsupported(*op, peers_.has_view() ? view().replicas.front().id.node : from.node, out);
    return pump(now, out);
  }
  if (reply->status != reply_status::ok) return refused(*op, reply->status, from, now, out);
  const bool may_grow = op->puts != 0 && op->has_stray && !is_whole_series(*op, *reply);
  if (!may_grow || mutant(mutation::partial_series_is_final)) return written(*op, *reply, now, out);
  // Another attempt may still add puts. Only a repetition under the same numbers can tell.
  if (op->state == request_phase::sent) requests_.retry_later(*op, now, random_);
}

/// Release 054ca21f cannot decode a transaction of more than 256 operations, an append to the log, or a series.
bool client_core::is_unknown_to_head(const client_request& op, const write_reply& reply,
                                     const client_peer& from) const {
  if (reply.status != reply_status::invalid || !op.is_encoded || op.has_stray || !reply.outcome.empty()) return false;
  return op.is_of_log || (op.puts != 0 && &from != peers_.head()) ||
         from.stream.version < stream_version_with_large_records;
}

void client_core::tail_answered(write_reply reply, time_point now, client_effects& out) {
  const auto request = session_.first_request(reply.session, reply.number);
  client_request* const op = request ? requests_.find(*request) : nullptr;
  if (op == nullptr || op->puts > 1 || reply.status != reply_status::ok) return;
  // To the tail, the only put of a series is a single write. So it does not tell the head.
  if (op->puts == 1) reply.outcome = encode_outcome({.numbers = {1}});
  if (op->is_encoded && reply.outcome.empty()) return;  // an older release has dropped it, but the head has it
  session_.on_write_answered();
  written(*op, reply, now, out);
}

void client_core::written(client_request& op, const write_reply& reply, time_point now, client_effects& out) {
  ++counters_.writes;
  write_admission_.on_answer(op.key, now, 1, op.weight());
  write_timeouts_.reset();
  peers_.trust_view();
  session_.reset_pause();
  const request_id request = op.key;
  const bool is_plan = op.is_encoded;
  finish(request);
  if (!is_plan) {
    out.answer(request, {}, reply.result);
  } else if (reply.outcome.empty()) {  // a replica of an older release has dropped it
    out.answer(request, errc::outcome_unknown, write_result{});
  } else {
    out.answer_plan(request, reply.result, reply.outcome);
  }
  pump(now, out);
}

void client_core::refused(client_request& op, reply_status status, client_peer& from, time_point now,
                          client_effects& out) {
  // A head without forwarding cannot answer `unsettled`. When it leaves the chain, it refuses writes that it passed on.
  if (status == reply_status::not_serving && !op.is_read && from.stream.version < stream_version_with_forwarding)
    op.has_stray = true;
  switch (status) {
    case reply_status::invalid:
    case reply_status::too_large:
    case reply_status::full:
    case reply_status::disk_full:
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
      write_router_.on_refusal(from);
      [[fallthrough]];
    default:
      // Where only the tail answers strong reads, the head has just confirmed that the token is not void.
      op.only_head_knows = false;
      peers_.ask_view(from, out);
      doubt_view(now, out);
      break;
  }
  // The answer concerns only this attempt. An earlier one may still be accepted.
  if (op.state == request_phase::sent) requests_.retry_later(op, now, random_);
}

/// The token has seen uncommitted records of an earlier epoch. A read that names a replica is not sent to another one.
void client_core::only_head_knows(client_request& op, time_point now, client_effects& out) {
  if (op.where.what() == routing::kind::replica) {
    refuse(op, errc::not_head, out);
    return pump(now, out);
  }
  op.only_head_knows = true;
  if (op.state == request_phase::sent) send_read(op, now, out);
}

void client_core::session_gone(client_request& op, time_point now, client_effects& out) {
  session_.on_unknown(op, now, random_);
  // An attempt without an answer may have been accepted before the session ended. There is no way left to find out.
  if (op.has_stray && !mutant(mutation::resends_after_session)) {
    ++counters_.outcomes_unknown;
    refuse(op, errc::outcome_unknown, out);
    return pump(now, out);
  }
  requests_.restart_write(op);
  pump(now, out);
}

// --- the end of a request ---

/// Ends an operation, since no further attempt would change the answer.
void client_core::refuse(client_request& op, std::error_code error, client_effects& out) {
  const request_id request = op.key;
  const bool is_read = op.is_read;
  finish(request);
  if (is_read) return out.answer(request, error, read_result{});
  out.answer(request, error, write_result{});
}

void client_core::refuse_unsupported(client_request& op, const node_id& older, client_effects& out) {
  if (!op.is_of_log) return refuse(op, errc::unsupported_version, out);
  const request_id request = op.key;
  finish(request);
  out.answer_plan(request, {}, encode_outcome({.refusal = objection_to_release(older)}));
}

void client_core::refuse_writes(std::error_code error, client_effects& out) {
  std::vector<request_id> writes;
  for (const client_request& each : requests_) {
    if (!each.is_read) writes.push_back(each.key);
  }
  for (const request_id each : writes) refuse(*requests_.find(each), error, out);
}

/// Ends a call that has waited for a place until too little time is left. It is not in flight, and no write is applied.
void client_core::shed(client_request& op, time_point now, client_effects& out) {
  ARTILLERY_INVARIANT(op.number == 0);
  admission_of(op).is_overloaded(now) ? refuse(op, errc::would_overflow, out) : give_up(op, out);
}

void client_core::give_up(client_request& op, client_effects& out) {
  // A resting operation was refused in its last attempt. An earlier attempt is open only if a link ended before its
  // answer.
  const bool is_refused = op.state == request_phase::resting && !op.has_stray;
  const bool may_have_happened = op.number != 0 && !is_refused && !mutant(mutation::unknown_said_as_failed);
  if (!op.is_read) session_.on_given_up(op);
  ++(may_have_happened ? counters_.outcomes_unknown : counters_.timed_out);
  refuse(op, may_have_happened ? errc::outcome_unknown : errc::timed_out, out);
}

void client_core::finish(request_id request) {
  client_request* op = requests_.find(request);
  if (op == nullptr) return;
  if (op->number != 0) session_.settle(*op);
  admission_of(*op).forget(request);
  requests_.remove(*op);
}

// --- time ---

void client_core::expire(time_point now, client_effects& out) {
  if (!running_) return;
  for (client_peer& each : peers_) tend(each, now, out);
  if (const auto due = peers_.asks_again_at(config_.retry_max); due && *due <= now) doubt_view(now, out);
  for (const request_id each : requests_.take_due(now)) {
    if (client_request* const op = requests_.find(each)) act(*op, now, out);
  }
  if (needs_writer() && write_router_.choose_relay(peers_, config_, now)) unpark(now, out);
  session_.expire(requests_, now);
  log_calls_.expire(log_call_step(now, out));
  pump(now, out);
  // Operations that were just sent wait on links that may have been silent for long. Their probes are due now.
  // Closing a link sends its operations to other links, also to those that this pass has already visited.
  const auto is_due = [&](const client_peer& each) {
    return !peers_.is_idle_contact(each) && each.link.due(now, watched(each)) != outgoing_link::action::none;
  };
  while (std::any_of(peers_.begin(), peers_.end(), is_due)) {
    for (client_peer& each : peers_) tend(each, now, out);
  }
}

void client_core::act(client_request& op, time_point now, client_effects& out) {
  if (op.deadline && *op.deadline <= now) {
    admission_of(op).on_timeout(op.key, now);
    if (!op.is_read) {
      session_.postpone_check(now);
      write_timeouts_.on_timeout(op.asked_at, now);
    }
    // A read that names a replica says nothing about the others.
    if (op.is_strong_read() && op.where.what() != routing::kind::replica) read_timeouts_.on_timeout(op.asked_at, now);
    return give_up(op, out);
  }
  if (op.act_at > now) return;
  op.act_at = time_point::max();
  if (op.state != request_phase::sent && op.state != request_phase::resting) {
    if (op.is_read || op.attempts != 0) return;
    return report_delay(now, out);
  }
  if (op.state == request_phase::sent) {
    const auto due = op.is_read ? answer_due_at(op, peers_, config_.attempt_timeout) : std::nullopt;
    if (due && *due > now) return requests_.arm(op, *due);
    report_delay(now, out);
    // While its link holds, the head has the write or is receiving it, and will answer there. Another copy would only
    // arrive behind the first.
    if (!op.is_read) return requests_.extend_attempt(op, config_.attempt_timeout, now);
  }
  if (op.is_read) return send_read(op, now, out);
  send_write(op, now, out);
}

std::optional<time_point> client_core::next_deadline() const {
  if (!running_) return std::nullopt;
  std::optional<time_point> next;
  const auto consider = [&next](std::optional<time_point> when) {
    if (when) next = next ? std::min(*next, *when) : *when;
  };
  for (const client_peer& each : peers_) {
    if (!peers_.is_idle_contact(each)) consider(each.link.next_deadline(watched(each)));
  }
  consider(peers_.asks_again_at(config_.retry_max));
  consider(requests_.next_deadline());
  if (!log_calls_.empty()) consider(log_calls_.next_deadline());
  consider(session_.next_deadline(requests_, can_write()));
  if (needs_writer()) consider(write_router_.next_deadline(peers_, config_));
  return next;
}

// --- state ---

std::vector<client_core::open_write> client_core::open_writes() const {
  std::vector<open_write> all;
  for (const client_request& op : requests_) {
    if (!op.is_read && !op.is_encoded) all.push_back({op.key, op.what, op.deadline});
  }
  std::sort(all.begin(), all.end(), [](const open_write& a, const open_write& b) { return a.request < b.request; });
  return all;
}

client_status client_core::status() const {
  client_status now{.cut_off_since = write_router_.cut_off_since(peers_),
                    .unanswered_since = session_.unanswered_since(),
                    .other_cluster = other_cluster_,
                    .reads_failed_at = read_timeouts_.failed_at(),
                    .writes_failed_at = write_timeouts_.failed_at()};
  for (const client_peer& each : peers_.replicas()) {
    if (each.stream.settings.size.follows(now.size)) now.size = each.stream.settings.size;
  }
  for (const client_request& op : requests_) {
    if (!op.is_read && (!now.unanswered_since || op.asked_at < *now.unanswered_since))
      now.unanswered_since = op.asked_at;
  }
  return now;
}

const client_counters& client_core::counters() const noexcept {
  return counters_;
}

const view& client_core::view() const noexcept {
  return peers_.view();
}

std::uint64_t client_core::hash(time_point now) const {
  detail::state_hash into;
  into.add(running_);
  peers_.hash(into, now);
  requests_.hash(into, now);
  session_.hash(into, now);
  read_router_.hash(into, now);
  write_router_.hash(into, now);
  into.add(read_admission_.is_overloaded(now)).add(write_admission_.is_overloaded(now));
  if (!log_calls_.empty()) log_calls_.hash(into, now);
  return into.value();
}

}  // namespace artillery::replication
