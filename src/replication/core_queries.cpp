// Reads of several objects, and scans. They follow the rules of a read (R7), and are dirty if one of their objects is.
#include <algorithm>
#include <utility>

#include "replication/core.hpp"
#include "replication/model/look_up.hpp"
#include "replication/mutant.hpp"

namespace artillery::replication {

void core::query(request_id request, std::shared_ptr<const replication::query> asked, const consistency& level,
                 const session_token& after, std::optional<time_point> deadline, const step_context& at) {
  serve_read({.who = {0, request}, .key = {}, .deadline = deadline, .asked = std::move(asked)}, level, after, at);
}

looked_up core::look_up_at(const replication::query& asked, std::uint64_t seq, const step_context& at) const {
  looked_up found = look_up(asked, {.objects = at.objects,
                                    .direct = at.direct,
                                    .watermark = seq,
                                    .chain_tag = cluster_ + static_cast<std::uint32_t>(config_.chain),
                                    .bytes_max = config_.answer_bytes_max,
                                    .has_lifetimes = lifetimes_.objects() != 0 || !log_.empty(),
                                    .chain_time = lifetimes_.clock.time(at.now)});
  found.result.found.as_of = {epoch(), seq};
  return found;
}

void core::serve_query(waiting_read read, const consistency& level, const session_token& after,
                       const step_context& at) {
  if (!takes_answers(read.who.stream)) return refuse_busy_read(read.who, at);
  looked_up found = look_up_at(*read.asked, level == eventual ? log_.last_seq() : commit_, at);
  objects_result& page = found.result.found;
  // A query for the position alone depends on every record. A watch that begins there reports no earlier write.
  if (read.asked->what == replication::query::kind::objects && read.asked->keys.empty()) found.newest = log_.last_seq();
  if (level == eventual) {
    page.as_of.seq = std::max({commit_, found.newest, after.committed().seq, after.seen().seq});
    page.committed = page.as_of.seq <= commit_;
    return answer_query(read.who, std::move(found.result), at);
  }
  const stored newest{.version = {0, found.newest}, .value = {}};
  const bool is_exact =
      replication::check(serving(), note(serving()), newest, level, at.out.sample_clock()) == local_verdict::answer;
  // Up to `joined_at_`, the checkpoint may have brought some objects as of later records than others.
  const auto is_recent = [&](const bytes& key) { return commit_ >= joined_at_ && stale_enough(key, level, at); };
  if (is_exact || (!found.newer.empty() && std::all_of(found.newer.begin(), found.newer.end(), is_recent)))
    return answer_query(read.who, std::move(found.result), at);
  const bool is_clean = found.newest <= commit_ && (level != strong || serving().strong_here);
  if (view_.leases == lease_mode::none && is_clean) return settle_query(read.who, std::move(found.result), at);
  if (!is_tail()) return ask_tail(std::move(read), level, at);
  const bool may_tell =
      view_.leases == lease_mode::none || lease_covers(lease_.until(), duration{0}, at.out.sample_clock());
  if (!opening_.exposes() || !may_tell) return refuse_read(read.who, reply_status::not_serving, at);
  settle_query(read.who, std::move(found.result), at);
}

/// Answers a query for which the tail has reported its watermark.
void core::serve_query_at(const waiting_read& read, std::uint64_t watermark, const step_context& at) try {
  if (!takes_answers(read.who.stream)) return refuse_busy_read(read.who, at);
  settle_query(read.who, look_up_at(*read.asked, watermark, at).result, at);
} catch (const store_failure&) {
  fail_read(read.who, at);
}

/// Like `settle_read`.
void core::settle_query(const asker& who, query_result result, const step_context& at) {
  if (view_.leases != lease_mode::none) return answer_query(who, std::move(result), at);
  // A large page waits only beside a few others.
  const bool fits = stills_.size() * result.weight() <= 8 * config_.answer_bytes_max;
  if (stills_.size() >= config_.waiting_reads_max || !fits) return refuse_busy_read(who, at);
  count_answer(who.stream, result.weight());
  stills_.join({.who = who, .found = {}, .counted = {}, .page = std::make_shared<query_result>(std::move(result))});
}

/// Whether a client may get another large answer. A stream reports its congestion only after the step, so the answers
/// since the last flush count, too.
bool core::takes_answers(std::uint64_t stream) const noexcept {
  const accepted_link* const link = accepted_.find(stream);
  if (link == nullptr) return true;
  return !link->is_congested && (link->answered_in != flushes_ || link->answered < config_.answer_bytes_max);
}

void core::count_answer(std::uint64_t stream, std::size_t weight) noexcept {
  accepted_link* const link = accepted_.find(stream);
  if (link == nullptr) return;
  if (std::exchange(link->answered_in, flushes_) != flushes_) link->answered = 0;
  link->answered += weight;
}

void core::answer_query(const asker& who, query_result result, const step_context& at) {
  // A list of one key follows a read that was counted, to fetch the object's lifetime.
  if (result.found.objects.size() > 1 || result.count != 0) ++counters_.queries;
  counters_.changes_sent += result.changes.size();
  if (who.stream == 0) return at.out.answer_query(who.request, std::move(result));
  count_answer(who.stream, result.weight());
  encode_query_reply(scratch_, epoch(), who.request, result);
  send(who.stream, at);
}

}  // namespace artillery::replication
