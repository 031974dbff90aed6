#include "replication/reads/read_path.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "replication/model/look_up.hpp"
#include "replication/mutant.hpp"
#include "replication/store/store_failure.hpp"

namespace artillery::replication {

namespace {

/// Whether a read with bounded staleness may get the committed version without a query to the tail.
bool stale_enough(const bytes& key, const consistency& level, const read_step& at) {
  const time_point now = at.out.sample_clock();
  if (mutant(mutation::answers_clean_when_dirty)) return true;
  if (level.what() == consistency::kind::bounded_records) {
    return lease_covers(at.authority.lease().until(), duration{0}, now) &&
           at.data.dirty().count(key) <= level.records();
  }
  if (level.what() != consistency::kind::bounded_time) return false;
  const duration slack = shrink(level.staleness(), at.place.view().drift_ppm);
  const auto since = at.data.dirty().since(key);
  return lease_covers(at.authority.lease().until(), slack, now) && (!since || now - *since < slack);
}

/// Answers from this replica's memory. The answer reflects everything that the token has seen, since all of that is
/// held.
void answer_here(const waiting_read& read, const read_note& noted, const stored& found, const session_token& after,
                 const read_step& at) {
  version upto = as_of(noted, found);
  upto.seq = std::max({upto.seq, after.committed().seq, after.seen().seq});
  at.answer(read.who, reply_status::ok, found, {upto, upto.seq <= at.data.commit()}, true);
}

looked_up look_up_at(const query& asked, std::uint64_t seq, const read_step& at) {
  looked_up found = look_up(asked, {.objects = at.objects,
                                    .direct = at.direct,
                                    .watermark = seq,
                                    .chain_tag = at.cluster + static_cast<std::uint32_t>(at.config.chain),
                                    .bytes_max = at.config.answer_bytes_max,
                                    .has_lifetimes = at.data.lifetimes().objects() != 0 || !at.data.log().empty(),
                                    .chain_time = at.data.lifetimes().clock.time(at.now)});
  found.result.found.as_of = {at.place.epoch(), seq};
  return found;
}

}  // namespace

bool read_path::admit(const asker& who, std::uint64_t epoch, const read_step& at) {
  at.authority.heard_of(epoch, at);
  if (at.place.is_replica() && epoch == at.place.epoch()) return true;
  const bool is_stale = at.place.is_replica() && epoch < at.place.epoch();
  if (is_stale) ++at.counters.refused_epoch;
  at.refuse(who, is_stale ? reply_status::stale_epoch : reply_status::not_serving);
  return false;
}

void read_path::serve(waiting_read&& read, const consistency& level, const session_token& after,
                      const read_step& at) try {
  if (!at.data.may_answer(at.place)) return at.refuse(read.who, reply_status::not_serving);
  if (!after.is_none() && !is_covered(read, level, after, at)) return;
  if (read.asked) return serve_query(std::move(read), level, after, at);
  const read_note noted = note(at.serving());
  const stored found = fetch(at.objects, read.key.text());
  const time_point now = mutant(mutation::clock_before_read) ? at.now : at.out.sample_clock();
  local_verdict verdict = check(at.serving(), noted, found, level, now);
  if (mutant(mutation::always_asks_tail) && !at.place.is_tail() && level == strong) verdict = local_verdict::ask;
  if (verdict == local_verdict::answer) {
    ++(level == strong ? at.counters.local_reads : at.counters.stale_reads);
    return answer_here(read, noted, found, after, at);
  }
  if (stale_enough(read.key, level, at)) {
    ++(level == strong ? at.counters.local_reads : at.counters.stale_reads);
    const stored clean = at.objects.fetch_at(read.key.text(), at.data.commit());
    return at.answer(read.who, reply_status::ok, clean, {{at.place.epoch(), at.data.commit()}}, true);
  }
  const bool is_clean = noted.epoch != 0 && found.version.seq <= at.serving().commit;
  if (at.place.view().leases == lease_mode::none && is_clean && (level != strong || at.serving().strong_here)) {
    return settle_read(read.who, found, as_of(noted, found), true, at);
  }
  if (at.place.is_tail()) return serve_dirty_at_tail(read, at);
  ask_tail(std::move(read), level, at);
} catch (const store_failure&) {
  at.fail(read.who);
}

void read_path::serve_held_back(const read_step& at) {
  if (looked_at_commit_ == at.data.commit() && looked_at_last_ == at.data.log().last_seq()) return;
  looked_at_commit_ = at.data.commit();
  looked_at_last_ = at.data.log().last_seq();
  for (held_back_read& held : held_back_.take_all()) serve(std::move(held.read), held.level, held.after, at);
}

void read_path::tell_watermark(std::uint64_t stream, const watermark_query& asked, const read_step& at) {
  ++at.counters.watermark_answers;
  watermark_reply reply{.question = asked.question, .status = reply_status::ok, .watermark = at.data.commit()};
  // Take the watermark first, then check the right to report it. Without leases, the replica that asks finds out by
  // itself whether this epoch is still in force.
  const bool may_tell = at.place.view().leases == lease_mode::none ||
                        lease_covers(at.authority.lease().until(), duration{0}, at.out.sample_clock());
  if (!at.opening.exposes()) reply.status = reply_status::not_serving;
  if (!may_tell && !mutant(mutation::tail_answers_without_lease)) reply.status = reply_status::not_serving;
  at.send(stream, reply);
}

void read_path::on_watermark(const watermark_reply& reply, const read_step& at) {
  std::map<std::uint64_t, std::size_t> answered_bytes;  // by stream: a stream reports its congestion only afterwards
  for (const waiting_read& read : queries_.answered(reply.question)) {
    if (reply.status != reply_status::ok) {
      at.refuse(read.who, reply.status);
      continue;
    }
    // If this replica's commit has passed the tail's answer, versions from before the commit may be gone. The newest
    // committed version is newer than this query requires, and was committed while the read waited.
    const std::uint64_t watermark = std::max(reply.watermark, at.data.commit());
    if (read.asked) {
      serve_query_at(read, watermark, at);
      continue;
    }
    stored found;
    try {
      found = mutant(mutation::answers_newest_after_query) ? at.objects.fetch(read.key.text())
                                                           : at.objects.fetch_at(read.key.text(), watermark);
    } catch (const store_failure&) {
      at.fail(read.who);
      continue;
    }
    const std::size_t size = found.value ? found.value->size() : 0;
    std::size_t& answered = answered_bytes[read.who.stream];
    if (read.who.stream != 0 && answered > 0 && answered + size > at.config.answer_bytes_max) {
      at.refuse_busy(read.who);
      continue;
    }
    answered += size;
    settle_read(read.who, found, {at.place.epoch(), watermark}, false, at);
  }
}

void read_path::still_told(const authority_renewed& told, backup_stream& backup, const read_step& at) {
  for (const found_read& read : stills_.answered(told.id)) {
    const reply_status status = told.yes ? reply_status::ok : reply_status::not_serving;
    if (read.who == backup_asker) {
      if (!told.yes) backup.fail(errc::not_serving, at);
    } else if (told.yes && read.page) {
      at.answer_query(read.who, *read.page);
    } else {
      at.answer(read.who, status, read.found, {read.counted}, read.local);
    }
  }
}

void read_path::expire_still(backup_stream& backup, const read_step& at) {
  const auto asked = stills_.asked_at();
  if (!asked || at.now < *asked + at.config.authority_timeout) return;
  if (!stills_.unanswered_for(at.config.failed_after, at.now)) return stills_.lost();
  refuse_unconfirmed(backup, at);
}

void read_path::begin_epoch(backup_stream& backup, const read_step& at) {
  for (waiting_read& read : queries_.take_all()) serve(std::move(read), strong, {}, at);
  for (held_back_read& held : held_back_.take_all()) serve(std::move(held.read), held.level, held.after, at);
  refuse_unconfirmed(backup, at);
}

void read_path::refuse_waiting(const read_step& at) {
  for (const waiting_read& read : queries_.take_all()) at.refuse(read.who, reply_status::not_serving);
  for (const held_back_read& held : held_back_.take_all()) at.refuse(held.read.who, reply_status::not_serving);
}

void read_path::cancel(const asker& who) {
  queries_.cancel(who);
  held_back_.cancel(who);
  stills_.cancel(who);
}

void read_path::forget(std::uint64_t stream) {
  queries_.forget(stream);
  held_back_.forget(stream);
  stills_.forget(stream);
}

void read_path::expire(const replica_step& at) {
  for (const waiting_read& late : queries_.expire(at.now)) at.out.answer(late.who.request, errc::timed_out, {});
  for (const waiting_read& late : held_back_.expire(at.now)) at.out.answer(late.who.request, errc::timed_out, {});
}

void read_path::hash(detail::state_hash& into, time_point now, hash_scope scope) const {
  queries_.hash(into, now);
  held_back_.hash(into, now);
  if (scope.views) stills_.hash(into, now);
}

/// Returns false if the read was refused or has to wait.
bool read_path::is_covered(const waiting_read& read, const consistency& level, const session_token& after,
                           const read_step& at) {
  switch (weigh_token(after, level, at.data, at.place)) {
    case token_state::covered: return true;
    case token_state::coming:
      if (at.is_cut_off()) {
        at.refuse(read.who, reply_status::not_serving);
      } else if (waiting() >= at.config.waiting_reads_max || !read.fits_beside(waiting(), at.config.answer_bytes_max)) {
        at.refuse_busy(read.who);
      } else {
        ++at.counters.held_back_reads;
        held_back_.hold(
            {.read = {read.who, read.key.compact(), read.deadline, read.asked}, .level = level, .after = after});
      }
      return false;
    case token_state::behind:
      if (at.place.follows_views()) at.authority.refresh(at);
      at.refuse(read.who, reply_status::not_serving);
      return false;
    case token_state::only_head_knows: at.refuse(read.who, reply_status::not_head); return false;
    case token_state::lost:
      ++at.counters.void_tokens;
      at.refuse(read.who, reply_status::token_void);
      return false;
  }
  return false;
}

void read_path::ask_tail(waiting_read read, const consistency& level, const read_step& at) {
  // Where only the tail answers strong reads, no other replica queries it on behalf of a client.
  if (level == strong && !at.serving().strong_here) {
    return at.refuse(read.who, reply_status::not_serving);
  }
  if (at.is_cut_off()) return at.refuse(read.who, reply_status::not_serving);
  if (!read.fits_beside(waiting(), at.config.answer_bytes_max)) return at.refuse_busy(read.who);
  if (level == strong && !read.asked) ++at.counters.dirty_reads;
  const asker who = read.who;
  read.key = read.key.compact();  // it may wait for long, and should not keep the whole frame in memory
  if (!queries_.join(std::move(read), held_back_.size())) at.refuse_busy(who);
}

/// Answers a read of a dirty object at the tail. The tail's own watermark counts, if it has the right to report it
/// (R8).
void read_path::serve_dirty_at_tail(const waiting_read& read, const read_step& at) {
  if (!at.opening.exposes()) return at.refuse(read.who, reply_status::not_serving);
  const version counted{at.place.epoch(), at.data.commit()};
  const stored clean = at.objects.fetch_at(read.key.text(), at.data.commit());
  if (at.place.view().leases == lease_mode::none) return settle_read(read.who, clean, counted, true, at);
  const bool may_tell = lease_covers(at.authority.lease().until(), duration{0}, at.out.sample_clock());
  at.answer(read.who, may_tell ? reply_status::ok : reply_status::not_serving, clean, {counted}, true);
}

/// The answer to a read was found. With leases it is sent. Without them, it waits until the authority has confirmed the
/// epoch.
void read_path::settle_read(const asker& who, const stored& found, const version& counted, bool local,
                            const read_step& at) {
  if (at.place.view().leases != lease_mode::none) return at.answer(who, reply_status::ok, found, {counted}, local);
  if (stills_.size() >= at.config.waiting_reads_max) return at.refuse_busy(who);
  stills_.join({.who = who, .found = found, .counted = counted, .local = local});
}

/// Reads of several objects, and scans, follow the rules of a read (R7). They are dirty if one of their objects is.
void read_path::serve_query(waiting_read read, const consistency& level, const session_token& after,
                            const read_step& at) {
  if (!at.links.takes_answers(read.who.stream)) return at.refuse_busy(read.who);
  looked_up found = look_up_at(*read.asked, level == eventual ? at.data.log().last_seq() : at.data.commit(), at);
  objects_result& page = found.result.found;
  // A query for the position alone depends on every record. A watch that begins there reports no earlier write.
  if (read.asked->what == query::kind::objects && read.asked->keys.empty()) found.newest = at.data.log().last_seq();
  if (level == eventual) {
    page.as_of.seq = std::max({at.data.commit(), found.newest, after.committed().seq, after.seen().seq});
    page.committed = page.as_of.seq <= at.data.commit();
    return at.answer_query(read.who, std::move(found.result));
  }
  const stored newest{.version = {0, found.newest}, .value = {}};
  const bool is_exact =
      check(at.serving(), note(at.serving()), newest, level, at.out.sample_clock()) == local_verdict::answer;
  // Up to `joined_at_`, the checkpoint may have brought some objects as of later records than others.
  const auto is_recent = [&](const bytes& key) {
    return at.data.commit() >= joined_at_ && stale_enough(key, level, at);
  };
  if (is_exact || (!found.newer.empty() && std::all_of(found.newer.begin(), found.newer.end(), is_recent)))
    return at.answer_query(read.who, std::move(found.result));
  const bool is_clean = found.newest <= at.data.commit() && (level != strong || at.serving().strong_here);
  if (at.place.view().leases == lease_mode::none && is_clean)
    return settle_query(read.who, std::move(found.result), at);
  if (!at.place.is_tail()) return ask_tail(std::move(read), level, at);
  const bool may_tell = at.place.view().leases == lease_mode::none ||
                        lease_covers(at.authority.lease().until(), duration{0}, at.out.sample_clock());
  if (!at.opening.exposes() || !may_tell) return at.refuse(read.who, reply_status::not_serving);
  settle_query(read.who, std::move(found.result), at);
}

/// Answers a query for which the tail has reported its watermark.
void read_path::serve_query_at(const waiting_read& read, std::uint64_t watermark, const read_step& at) try {
  if (!at.links.takes_answers(read.who.stream)) return at.refuse_busy(read.who);
  settle_query(read.who, look_up_at(*read.asked, watermark, at).result, at);
} catch (const store_failure&) {
  at.fail(read.who);
}

/// Like `settle_read`.
void read_path::settle_query(const asker& who, query_result result, const read_step& at) {
  if (at.place.view().leases != lease_mode::none) return at.answer_query(who, std::move(result));
  // A large page waits only beside a few others.
  const bool fits = stills_.size() * result.weight() <= 8 * at.config.answer_bytes_max;
  if (stills_.size() >= at.config.waiting_reads_max || !fits) return at.refuse_busy(who);
  at.links.count_answer(who.stream, result.weight());
  stills_.join({.who = who, .found = {}, .counted = {}, .page = std::make_shared<query_result>(std::move(result))});
}

void read_path::refuse_unconfirmed(backup_stream& backup, const read_step& at) {
  for (const found_read& read : stills_.take_all()) {
    read.who == backup_asker ? backup.fail(errc::not_serving, at) : at.refuse(read.who, reply_status::not_serving);
  }
}

}  // namespace artillery::replication
