// Writes at the head: evaluated against its newest state, exactly once (R10 of docs/internals/replication.md).
#include <algorithm>
#include <utility>

#include "base/codec/crc32c.hpp"
#include "replication/core.hpp"
#include "replication/mutant.hpp"

namespace artillery::replication {
namespace {

bool holds(const condition& when, const stored& newest) noexcept {
  switch (when.what()) {
    case condition::kind::always: return true;
    case condition::kind::if_absent: return !newest.value.has_value();
    case condition::kind::if_version:
      if (mutant(mutation::versions_by_seq)) return newest.value && newest.version.seq == when.expected().seq;
      return newest.value.has_value() && newest.version == when.expected();
  }
  return false;
}

}  // namespace

void core::handle_write(const connection& from, const frame_header& header, const bytes& frame,
                        const step_context& at) {
  auto request = decode_write_request(frame);
  if (!request || (accepted_.find(from.number) == nullptr && !is_successor(from))) return malformed(from, at);
  const asker who{from.number, request->request};
  if (from.certified.role == certified_role::observer) return answer_write(who, reply_status::invalid, {}, at);
  heard_of(header.epoch, at);
  if (header.epoch > epoch() || position_ == nowhere) return answer_write(who, reply_status::not_serving, {}, at);
  if (header.epoch < epoch()) {
    ++counters_.refused_epoch;
    return answer_write(who, reply_status::stale_epoch, {}, at);
  }
  if (!is_head()) return forward_write(from, who, std::move(*request), at);
  switch (request->what) {
    case write_request::kind::open_session: return open_session(who, at);
    case write_request::kind::close_session: return close_session(who, request->session, at);
    case write_request::kind::put:
    case write_request::kind::plan:
      if (detail::crc32c(request->value) != request->checksum) {
        ++counters_.checksum_mismatches;
        return drop(from, at);
      }
      break;
    case write_request::kind::erase: break;
  }
  write_object(who, std::move(*request), at);
}

void core::write_object(const asker& who, write_request request, const step_context& at) {
  sessions::lookup earlier = sessions_.find(request.session, request.number, request.lowest);
  if (earlier.what == sessions::finding::known &&
      (mutant(mutation::dedup_off) || (mutant(mutation::dedup_committed_only) && earlier.found.seq > commit_))) {
    earlier.what = sessions::finding::fresh;
  }
  if (mutant(mutation::plan_applied_again) && earlier.what == sessions::finding::known &&
      request.what == write_request::kind::plan)
    earlier.what = sessions::finding::fresh;
  // A client no longer waits for these answers. But the replicas that forwarded the write keep a place for each.
  const auto release = [&](const asker& each) {
    if (is_successor(connection::stream(each.stream))) answer_write(each, reply_status::unsettled, {}, at);
  };
  switch (earlier.what) {
    case sessions::finding::unknown_session: return answer_write(who, reply_status::unknown_session, {}, at);
    case sessions::finding::settled: ++counters_.duplicate_writes; return release(who);
    case sessions::finding::no_room: return answer_write(who, reply_status::busy, {}, at);
    case sessions::finding::known:
      ++counters_.duplicate_writes;
      if (earlier.found.seq <= commit_ || request.is_acked_by_head)
        return answer_record(who, {.result = earlier.found.result, .effects = {}, .outcome = earlier.found.outcome},
                             at);
      if (const auto& waiting = log_.at(earlier.found.seq).waiting; waiting.size() == log::waiting_max)
        release(waiting.front());  // it is replaced
      return log_.attach(earlier.found.seq, who);
    case sessions::finding::fresh: break;
  }
  const bytes key = request.key;
  // Check this only now: an earlier attempt may have been accepted under another limit.
  const bool is_plan = request.what == write_request::kind::plan;
  if (!is_plan && request.value.size() > takes().size) return answer_write(who, reply_status::too_large, {}, at);
  // The descriptor of a large value would be written without its pieces.
  if (is_reserved(key.text()) || (!is_plan && decode_large_value(request.value)))
    return answer_write(who, reply_status::invalid, {}, at);
  try {
    if (is_plan) return write_plan_of(who, request, at);
    if (request.what == write_request::kind::put) {
      // The answer must be the same for each attempt, since one of them may have been accepted.
      const std::error_code objection = at.objects.admits(key.text(), request.value);
      const auto status = objection == errc::too_large ? reply_status::too_large : reply_status::invalid;
      if (objection) return answer_write(who, status, {}, at);
    }
    const bool is_acked_by_head = request.is_acked_by_head;
    write_new(who, is_acked_by_head, evaluate(std::move(request), at), at);
  } catch (const store_failure& why) {
    refuse_write(who, key, why, at);
  }
}

void core::write_new(const asker& who, bool is_acked_by_head, record&& next, const step_context& at) {
  if (!next.result.applied) ++counters_.failed_conditions;
  if (mutant(mutation::failed_condition_not_recorded) && !next.result.applied) {
    return answer_write(who, reply_status::ok, next.result, at);
  }
  drop_terms(next, at);
  if (!window_takes(next)) return refuse_busy(who, at);
  take_write(who, is_acked_by_head, std::move(next), at);
}

void core::take_write(const asker& who, bool is_acked_by_head, record&& next, const step_context& at) {
  if (is_acked_by_head) {
    const record answer{.result = next.result, .effects = {}, .outcome = next.outcome};
    take(std::move(next), {}, at);
    answer_record(who, answer, at);
  } else {
    take(std::move(next), {who}, at);
  }
  ++counters_.writes;
}

void core::refuse_busy(const asker& who, const step_context& at) {
  ++counters_.refused_busy;
  answer_write(who, reply_status::busy, {}, at);
}

record core::evaluate(write_request request, const step_context& at) const {
  const std::string_view key = request.key.text();
  // A put without a condition does not depend on the object, so it is not read.
  const bool depends = request.what != write_request::kind::put || request.when.what() != condition::kind::always;
  const stored newest = !depends                               ? stored{}
                        : mutant(mutation::cas_on_stale_state) ? at.objects.fetch_at(key, commit_)
                                                               : at.objects.fetch(key);
  record next{.what = record::kind::write,
              .seq = log_.last_seq() + 1,
              .epoch = epoch(),
              .session = request.session,
              .number = request.number,
              .lowest = request.lowest,
              .result = {.applied = holds(request.when, newest), .version = {}},
              .effects = {}};
  if (!next.result.applied) {
    next.result.version = newest.value ? newest.version : version{};
    return next;
  }
  next.result.version = next.version();
  if (request.what == write_request::kind::put) {
    next.effects.push_back(
        {object_effect::kind::put, std::move(request.key), std::move(request.value), request.checksum});
  } else if (newest.value) {
    next.effects.push_back({object_effect::kind::erase, std::move(request.key), {}, 0});
  }
  return next;
}

bool core::window_takes(const record& next) const noexcept {
  if (mutant(mutation::no_window)) return true;
  // After a restart, this replica would not know an epoch that is not on disk, and could assign a place twice.
  if (is_short_of_replicas() || !disk_.knows_epoch() || is_new_chain() || lacks_records()) return false;
  // A record of about the window's size would otherwise wait until nobody else writes.
  constexpr std::size_t counted_max = std::size_t{4} << 20U;
  return log_.empty() || log_.weight() + std::min(next.weight(), counted_max) <= config_.window_bytes_max;
}

/// Session ids are random. If a chain that begins anew counted from the start again, it would take a client of its
/// former life for a current one.
std::uint64_t core::draw_session() {
  std::uint64_t drawn = random_.next();
  while (drawn == 0 || sessions_.contains(drawn)) drawn = random_.next();
  return drawn;
}

void core::open_session(const asker& who, const step_context& at) {
  record next{.what = record::kind::open_session,
              .seq = log_.last_seq() + 1,
              .epoch = epoch(),
              .session = draw_session(),
              .number = sessions_.idle_longest().value_or(0),
              .lowest = 0,
              .result = {},
              .effects = {}};
  next.result = {.applied = true, .version = next.version()};
  if (!window_takes(next)) return answer_write(who, reply_status::busy, {}, at);
  take(std::move(next), {who}, at);
}

void core::close_session(const asker& who, std::uint64_t session, const step_context& at) {
  if (!sessions_.contains(session)) return answer_write(who, reply_status::unknown_session, {}, at);
  record next{.what = record::kind::close_session,
              .seq = log_.last_seq() + 1,
              .epoch = epoch(),
              .session = session,
              .number = 0,
              .lowest = 0,
              .result = {},
              .effects = {}};
  next.result = {.applied = true, .version = next.version()};
  if (!window_takes(next)) return answer_write(who, reply_status::busy, {}, at);
  take(std::move(next), {who}, at);
}

void core::answer_record(const asker& who, const record& done, const step_context& at) {
  encode(scratch_, epoch(),
         write_reply{.request = who.request,
                     .status = reply_status::ok,
                     .result = done.result,
                     .session = done.what == record::kind::open_session ? done.session : 0,
                     .outcome = done.outcome});
  send(who.stream, at);
}

void core::answer_write(const asker& who, reply_status status, const write_result& result, const step_context& at) {
  if (status == reply_status::full) {
    const accepted_link* const to = accepted_.find(who.stream);
    if ((to != nullptr ? to->version : successor_speaks_) < stream_version_with_large_records)
      status = reply_status::busy;
  }
  encode(scratch_, epoch(), write_reply{.request = who.request, .status = status, .result = result, .session = 0});
  send(who.stream, at);
}

}  // namespace artillery::replication
