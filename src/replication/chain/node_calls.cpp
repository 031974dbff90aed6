#include "replication/chain/node_calls.hpp"

#include <algorithm>
#include <utility>

#include "base/deadline.hpp"
#include "replication/chain/links.hpp"
#include "replication/replica_step.hpp"

namespace artillery::replication {
namespace {

/// The caller closes an idle stream first, so that no call meets a stream that the callee is closing.
constexpr duration call_stream_idle_max = std::chrono::seconds{10};
constexpr duration caller_silence_max = std::chrono::seconds{30};
constexpr std::size_t call_streams_max = 256;

std::error_code check_callee(const connection& from, const bytes& message, const caller_step& step) {
  std::error_code error;
  const auto peer = decode_welcome(message, step.cluster, error);
  if (!peer) return error;
  if (peer->chain != step.chain || !may_be_replica(from.certified, peer->from.node)) return errc::not_serving;
  if (peer->speaks < stream_version_with_calls) return errc::unsupported_version;
  return to_error(peer->status);
}

std::optional<call_message> take_call(const bytes& message, std::uint64_t& malformed) {
  const auto header = decode_header(message);
  auto found = header && header->kind == frame_kind::call ? decode_call(message) : std::nullopt;
  if (!found) ++malformed;
  return found;
}

void send_request(std::uint64_t stream, bytes request, const caller_step& step) {
  encode(step.scratch, step.epoch, call_message{.payload = std::move(request)});
  step.out.send(connection::stream(stream), step.scratch.header, step.scratch.body);
}

call_message refusal_without_log(machines::log_absence absence) {
  const std::byte payload{std::to_underlying(absence)};
  return {.status = reply_status::not_serving, .payload = bytes::copy(bytes_view{&payload, 1})};
}

}  // namespace

// --- the caller ---

caller_step caller_step::of(const replica_step& step) noexcept {
  return {step.now,          step.out,          step.out,
          step.cluster,      step.config.chain, step.place.view().epoch,
          step.place.self(), step.scratch,      step.counters.malformed};
}

void outgoing_calls::call(request_id which, const endpoint& to, bytes request,
                          const std::function<std::uint64_t()>& new_stream, const caller_step& step) {
  if (step.epoch == 0) return step.results.call_ended(which, errc::not_serving, {});
  if (request.size() > call_size_max) return step.results.call_ended(which, errc::too_large, {});
  for (auto& [number, each] : streams_) {
    if (each.call || each.to != to) continue;
    each.call = which;
    each.ends_at = step.now + node_call_timeout;
    return send_request(number, std::move(request), step);
  }
  if (streams_.size() == call_streams_max) return step.results.call_ended(which, errc::busy, {});
  const std::uint64_t number = new_stream();
  streams_.emplace(number, call_stream{to, which, std::move(request), step.now + node_call_timeout});
  step.out.open(number, to);
}

void outgoing_calls::receive(const connection& from, const bytes& message, const caller_step& step) {
  const auto found = streams_.find(from.number);
  if (found == streams_.end()) return;
  call_stream& stream = found->second;
  if (stream.unsent) {
    if (const std::error_code error = check_callee(from, message, step)) return close(found, error, step);
    stream.ends_at = step.now + node_call_timeout;
    return send_request(from.number, *std::exchange(stream.unsent, std::nullopt), step);
  }
  const auto answer = take_call(message, step.malformed);
  if (!answer || !stream.call) return close(found, errc::malformed, step);
  stream.ends_at = step.now + call_stream_idle_max;
  const std::error_code error =
      answer->status == reply_status::not_serving ? make_error_code(errc::not_running) : to_error(answer->status);
  step.results.call_ended(*std::exchange(stream.call, std::nullopt), error, answer->payload);
}

void outgoing_calls::link_changed(std::uint64_t stream, link_state state, const caller_step& step) {
  const auto found = streams_.find(stream);
  if (found == streams_.end()) return;
  if (state == link_state::down) {
    const std::errc why = found->second.unsent ? std::errc::connection_refused : std::errc::connection_reset;
    return forget(found, std::make_error_code(why), step);
  }
  if (state != link_state::up) return;
  encode(step.scratch, step.cluster, hello{.chain = step.chain, .epoch = step.epoch, .from = step.self});
  step.out.send(connection::stream(stream), step.scratch.header, step.scratch.body);
}

void outgoing_calls::note_progress(std::uint64_t stream, time_point now) noexcept {
  const auto found = streams_.find(stream);
  if (found != streams_.end() && found->second.call) found->second.ends_at = now + node_call_timeout;
}

void outgoing_calls::close_all(const caller_step& step) {
  while (!streams_.empty()) close(streams_.begin(), errc::not_serving, step);
}

void outgoing_calls::expire(const caller_step& step) {
  for (auto next = streams_.begin(); next != streams_.end();) {
    const auto each = next++;
    if (each->second.ends_at <= step.now) close(each, errc::timed_out, step);
  }
}

std::optional<time_point> outgoing_calls::next_deadline() const noexcept {
  std::optional<time_point> next;
  for (const auto& each : streams_) next = detail::earlier_of(next, each.second.ends_at);
  return next;
}

void outgoing_calls::hash(detail::state_hash& into, time_point now) const {
  into.add(streams_.size());
  for (const auto& [number, each] : streams_)
    into.add_name(number).add(each.to).add(each.call.has_value()).add(each.unsent.has_value()).add(each.ends_at, now);
}

void outgoing_calls::close(stream_map::iterator which, std::error_code why, const caller_step& step) {
  step.out.close(which->first);
  forget(which, why, step);
}

void outgoing_calls::forget(stream_map::iterator which, std::error_code why, const caller_step& step) {
  const std::optional<request_id> open = which->second.call;
  streams_.erase(which);
  if (open) step.results.call_ended(*open, why, {});
}

// --- the callee ---

void incoming_calls::accept(std::uint64_t stream, const replica_step& step) {
  if (streams_.empty()) checks_at_ = step.now + caller_silence_max;
  streams_.emplace(stream, caller_stream{0, step.now});
  encode(step.scratch, step.cluster,
         welcome{.chain = step.config.chain, .epoch = step.place.view().epoch, .from = step.place.self(), .last = {}});
  step.send_encoded(stream);
}

void incoming_calls::receive(std::uint64_t stream, const bytes& message, std::optional<machines::log_absence> absence,
                             const replica_step& step) {
  const auto found = streams_.find(stream);
  if (found == streams_.end()) return;
  const auto request = take_call(message, step.counters.malformed);
  if (!request || request->status != reply_status::ok || found->second.caller != 0) {
    streams_.erase(found);
    return step.out.close(stream);
  }
  found->second.active_at = step.now;
  if (absence) return step.send(stream, refusal_without_log(*absence));
  found->second.caller = ++last_caller_;
  step.out.called(last_caller_, request->payload);
}

void incoming_calls::reply(std::uint64_t caller, bytes answer, const replica_step& step) {
  const auto found = std::find_if(streams_.begin(), streams_.end(),
                                  [caller](const auto& each) { return each.second.caller == caller; });
  if (caller == 0 || found == streams_.end()) return;
  found->second = {0, step.now};
  if (answer.size() > call_size_max) return step.send(found->first, call_message{.status = reply_status::too_large});
  step.send(found->first, call_message{.payload = std::move(answer)});
}

void incoming_calls::refuse_open(machines::log_absence absence, const replica_step& step) {
  for (auto& [number, each] : streams_) {
    if (std::exchange(each.caller, 0) != 0) step.send(number, refusal_without_log(absence));
  }
}

void incoming_calls::note_progress(std::uint64_t stream, time_point now) noexcept {
  if (const auto found = streams_.find(stream); found != streams_.end()) found->second.active_at = now;
}

void incoming_calls::close_all(const replica_step& step) {
  for (const auto& each : std::exchange(streams_, {})) step.out.close(each.first);
}

void incoming_calls::expire(const replica_step& step) {
  if (streams_.empty() || step.now < checks_at_) return;
  checks_at_ = step.now + caller_silence_max;
  std::erase_if(streams_, [&step](const auto& each) {
    const bool is_silent = each.second.active_at + caller_silence_max <= step.now;
    if (is_silent) step.out.close(each.first);
    return is_silent;
  });
}

void incoming_calls::hash(detail::state_hash& into, time_point now) const {
  into.add_name(last_caller_).add(next_deadline(), now);
  for (const auto& [number, each] : streams_) into.add(number).add(each.caller).add(each.active_at, now);
}

}  // namespace artillery::replication
