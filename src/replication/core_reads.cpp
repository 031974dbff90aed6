// Reads: from memory where that is correct, otherwise with the tail's watermark (R7 of docs/internals/replication.md).
#include <algorithm>
#include <map>
#include <utility>

#include "replication/core.hpp"
#include "replication/mutant.hpp"

namespace artillery::replication {

void core::read(request_id request, const bytes& key, const consistency& level, const session_token& after,
                std::optional<time_point> deadline, const step_context& at) {
  if (key.empty() || key.size() > key_size_max) return at.out.answer(request, errc::invalid_argument, {});
  serve_read({.who = {0, request}, .key = key, .deadline = deadline}, level, after, at);
}

void core::cancel(request_id request) {
  if (mutant(mutation::cancel_ignored)) return;
  queries_.cancel({0, request});
  held_back_.cancel({0, request});
  stills_.cancel({0, request});
  watches_.cancel({0, request});
}

void core::handle_read(const connection& from, const frame_header& header, const bytes& frame, const step_context& at) {
  const auto request = decode_read_request(frame);
  if (!request || accepted_.find(from.number) == nullptr) return malformed(from, at);
  const asker who{from.number, request->request};
  if (position_ != nowhere && header.epoch < epoch()) {
    ++counters_.refused_epoch;
    return refuse_read(who, reply_status::stale_epoch, at);
  }
  heard_of(header.epoch, at);
  if (position_ == nowhere || header.epoch > epoch()) return refuse_read(who, reply_status::not_serving, at);
  if (request->is_query) {
    auto asked = decode_query(request->key);
    if (!asked) return malformed(from, at);
    return serve_read(
        {.who = who, .key = {}, .deadline = {}, .asked = std::make_shared<replication::query>(*std::move(asked))},
        request->level, request->after, at);
  }
  const auto key_at = static_cast<std::size_t>(request->key.data() - frame.data());
  serve_read({.who = who, .key = frame.slice(key_at, request->key.size()), .deadline = {}}, request->level,
             request->after, at);
}

void core::serve_read(waiting_read read, const consistency& level, const session_token& after,
                      const step_context& at) try {
  if (!may_answer()) return refuse_read(read.who, reply_status::not_serving, at);
  if (read.asked && read.asked->what == replication::query::kind::changes) return begin_watch(std::move(read), at);
  if (!after.is_none() && !is_covered(read, level, after, at)) return;
  if (read.asked) return serve_query(std::move(read), level, after, at);
  const read_note noted = note(serving());
  const stored found = fetch(at.objects, read.key.text());
  const time_point now = mutant(mutation::clock_before_read) ? at.now : at.out.sample_clock();
  local_verdict verdict = replication::check(serving(), noted, found, level, now);
  if (mutant(mutation::always_asks_tail) && !is_tail() && level == strong) verdict = local_verdict::ask;
  if (verdict == local_verdict::answer) {
    count_local_read(level);
    return answer_here(read, noted, found, after, at);
  }
  if (stale_enough(read.key, level, at)) {
    count_local_read(level);
    const stored clean = at.objects.fetch_at(read.key.text(), commit_);
    return answer_read(read.who, reply_status::ok, clean, {{epoch(), commit_}}, true, at);
  }
  const bool is_clean = noted.epoch != 0 && found.version.seq <= serving().commit;
  if (view_.leases == lease_mode::none && is_clean && (level != strong || serving().strong_here)) {
    return settle_read(read.who, found, as_of(noted, found), true, at);
  }
  if (is_tail()) return serve_dirty_at_tail(read, at);
  ask_tail(std::move(read), level, at);
} catch (const store_failure&) {
  fail_read(read.who, at);
}

void core::ask_tail(waiting_read read, const consistency& level, const step_context& at) {
  // Where only the tail answers strong reads, no other replica queries it on behalf of a client.
  if (level == strong && !serving().strong_here) {
    return refuse_read(read.who, reply_status::not_serving, at);
  }
  if (is_cut_off(at.now)) return refuse_read(read.who, reply_status::not_serving, at);
  if (!read.fits_beside(waiting_reads(), config_.answer_bytes_max)) return refuse_busy_read(read.who, at);
  if (level == strong && !read.asked) ++counters_.dirty_reads;
  const asker who = read.who;
  read.key = read.key.compact();  // it may wait for long, and should not keep the whole frame in memory
  if (!queries_.join(std::move(read), held_back_.size())) refuse_busy_read(who, at);
}

void core::refuse_busy_read(const asker& who, const step_context& at) {
  ++counters_.refused_busy;
  refuse_read(who, reply_status::busy, at);
}

/// Answers from this replica's memory. The answer reflects everything that the token has seen, since all of that is
/// held.
void core::answer_here(const waiting_read& read, const read_note& noted, const stored& found,
                       const session_token& after, const step_context& at) {
  version upto = as_of(noted, found);
  upto.seq = std::max({upto.seq, after.committed().seq, after.seen().seq});
  answer_read(read.who, reply_status::ok, found, {upto, upto.seq <= commit_}, true, at);
}

/// Answers a read of a dirty object at the tail. The tail's own watermark counts, if it has the right to report it
/// (R8).
void core::serve_dirty_at_tail(const waiting_read& read, const step_context& at) {
  if (!opening_.exposes()) return refuse_read(read.who, reply_status::not_serving, at);
  const version counted{epoch(), commit_};
  const stored clean = at.objects.fetch_at(read.key.text(), commit_);
  if (view_.leases == lease_mode::none) return settle_read(read.who, clean, counted, true, at);
  const bool may_tell = lease_covers(lease_.until(), duration{0}, at.out.sample_clock());
  answer_read(read.who, may_tell ? reply_status::ok : reply_status::not_serving, clean, {counted}, true, at);
}

/// The answer to a read was found. With leases it is sent. Without them, it waits until the authority has confirmed the
/// epoch.
void core::settle_read(const asker& who, const stored& found, const version& counted, bool local,
                       const step_context& at) {
  if (view_.leases != lease_mode::none) return answer_read(who, reply_status::ok, found, {counted}, local, at);
  if (stills_.size() >= config_.waiting_reads_max) return refuse_busy_read(who, at);
  stills_.join({.who = who, .found = found, .counted = counted, .local = local});
}

void core::ask_still(const step_context& at) {
  const question_id id = next_question_++;
  stills_.asked(id, at.now);
  at.out.ask(authority_renew{id, view_.epoch});
}

void core::still_told(const authority_renewed& told, const step_context& at) {
  for (const found_read& read : stills_.answered(told.id)) {
    const reply_status status = told.yes ? reply_status::ok : reply_status::not_serving;
    if (told.yes && read.page) {
      answer_query(read.who, *read.page, at);
    } else {
      answer_read(read.who, status, read.found, {read.counted}, read.local, at);
    }
  }
  if (!told.yes && !reading_) ask_newest(at);
}

/// The authority has not answered in time. If that lasts, another replica may reach it.
void core::still_lost(const step_context& at) {
  if (!stills_.unanswered_for(config_.failed_after, at.now)) return stills_.lost();
  for (const found_read& read : stills_.take_all()) refuse_read(read.who, reply_status::not_serving, at);
}

bool core::stale_enough(const bytes& key, const consistency& level, const step_context& at) {
  const time_point now = at.out.sample_clock();
  if (mutant(mutation::answers_clean_when_dirty)) return true;
  if (level.what() == consistency::kind::bounded_records) {
    return lease_covers(lease_.until(), duration{0}, now) && dirty_.count(key) <= level.records();
  }
  if (level.what() != consistency::kind::bounded_time) return false;
  const duration slack = shrink(level.staleness(), view_.drift_ppm);
  const auto since = dirty_.since(key);
  return lease_covers(lease_.until(), slack, now) && (!since || now - *since < slack);
}

void core::handle_watermark_query(const connection& from, const bytes& frame, const step_context& at) {
  const auto query = decode_watermark_query(frame);
  const accepted_link* asking = accepted_.find(from.number);
  if (!query || asking == nullptr || asking->role != link_role::reader || !is_tail()) return malformed(from, at);
  ++counters_.watermark_answers;
  watermark_reply reply{.question = query->question, .status = reply_status::ok, .watermark = commit_};
  // Take the watermark first, then check the right to report it. Without leases, the replica that asks finds out by
  // itself whether this epoch is still in force.
  const bool may_tell =
      view_.leases == lease_mode::none || lease_covers(lease_.until(), duration{0}, at.out.sample_clock());
  if (!opening_.exposes()) reply.status = reply_status::not_serving;
  if (!may_tell && !mutant(mutation::tail_answers_without_lease)) reply.status = reply_status::not_serving;
  encode(scratch_, epoch(), reply);
  send(from.number, at);
}

void core::handle_watermark_reply(const connection& from, const bytes& frame, const step_context& at) {
  const auto reply = decode_watermark_reply(frame);
  if (!reply || !has_successor() || from.number != to_tail_.number() || reply->watermark > log_.last_seq()) {
    return malformed(from, at);
  }
  std::map<std::uint64_t, std::size_t> answered_bytes;  // by stream: a stream reports its congestion only afterwards
  for (const waiting_read& read : queries_.answered(reply->question)) {
    if (reply->status != reply_status::ok) {
      refuse_read(read.who, reply->status, at);
      continue;
    }
    // If this replica's commit has passed the tail's answer, versions from before the commit may be gone. The newest
    // committed version is newer than this query requires, and was committed while the read waited.
    const std::uint64_t watermark = std::max(reply->watermark, commit_);
    if (read.asked) {
      serve_query_at(read, watermark, at);
      continue;
    }
    stored found;
    try {
      found = mutant(mutation::answers_newest_after_query) ? at.objects.fetch(read.key.text())
                                                           : at.objects.fetch_at(read.key.text(), watermark);
    } catch (const store_failure&) {
      fail_read(read.who, at);
      continue;
    }
    const std::size_t size = found.value ? found.value->size() : 0;
    std::size_t& answered = answered_bytes[read.who.stream];
    if (read.who.stream != 0 && answered > 0 && answered + size > config_.answer_bytes_max) {
      refuse_busy_read(read.who, at);
      continue;
    }
    answered += size;
    settle_read(read.who, found, {epoch(), watermark}, false, at);
  }
}

/// Returns when this replica counts as cut off from its chain: it has no lease, and its link to the tail (at the tail:
/// to the predecessor) is down. The chain may have gone on without it. Nothing if the link is open.
std::optional<time_point> core::cut_off_at() const noexcept {
  const std::optional<time_point> since = has_successor() ? to_tail_.down_since() : predecessor_gone_since_;
  if (!follows_views() || position_ == nowhere || !since) return std::nullopt;
  return std::max({lease_.until(), adopted_at_, *since}) + config_.failed_after;
}

bool core::is_cut_off(time_point now) const noexcept {
  const auto since = cut_off_at();
  return since && *since <= now;
}

/// Refuses the waiting reads of a replica that is cut off: another replica can answer them.
void core::refuse_reads_if_cut_off(const step_context& at) {
  if (!is_cut_off(at.now)) return;
  watches_.wake_all(commit_);
  for (const waiting_read& read : queries_.take_all()) refuse_read(read.who, reply_status::not_serving, at);
  for (const held_back_read& held : held_back_.take_all()) refuse_read(held.read.who, reply_status::not_serving, at);
}

void core::count_local_read(const consistency& level) noexcept {
  ++(level == strong ? counters_.local_reads : counters_.stale_reads);
}

void core::refuse_read(const asker& who, reply_status status, const step_context& at) {
  answer_read(who, status, {}, {}, false, at);
}

void core::answer_read(const asker& who, reply_status status, const stored& found, const extent& counted, bool local,
                       const step_context& at) {
  if (who == backup_asker) {
    if (status != reply_status::ok) end_backup(errc::not_serving, at);
    return;
  }
  const read_result result = result_of(found, counted, local);
  if (who.stream == 0) return at.out.answer(who.request, to_error(status), result);
  encode(scratch_, epoch(),
         read_reply{.request = who.request, .status = status, .result = result, .checksum = found.checksum});
  send(who.stream, at);
}

}  // namespace artillery::replication
