// Watches. A client asks for the changes after its position. The replica pushes them until the query's window is used
// up, and the client asks again. So a replica keeps nothing for a slow client, and any replica can answer the next
// query.
#include <algorithm>
#include <utility>

#include "replication/core.hpp"
#include "replication/mutant.hpp"

namespace artillery::replication {

/// Notes the version that each effect replaces. Call this before the record is applied. If the store cannot tell, an
/// effect gets its own version. The history restarts only when that record is committed, since it may never be.
void core::note_former(record& next, const step_context& at) {
  if (config_.history_bytes_max == 0 || position_ == nowhere) return;
  try {
    for (object_effect& effect : next.effects) {
      if (is_reserved(effect.key.text())) continue;
      const stored before = mutant(mutation::former_is_committed) ? at.objects.fetch_at(effect.key.text(), commit_)
                                                                  : at.objects.fetch(effect.key.text());
      // The store may have this very record from an earlier attempt, which failed.
      const bool is_applied = before.version.seq >= next.seq;
      effect.former = is_applied ? next.version() : before.value ? before.version : version{};
    }
  } catch (const store_failure&) {
    next.effects.front().former = next.version();
  }
}

void core::restart_history(std::uint64_t seq) {
  history_.restart(seq);
  watches_.wake_all(seq - 1);
}

void core::note_committed(const record& next, const step_context& at) {
  if (backup_) back_up_committed(next, at);
  if (config_.history_bytes_max == 0 || position_ == nowhere) return;
  const auto lacks_former = [&](const object_effect& each) { return each.former == next.version(); };
  if (next.seq > history_.start() && std::any_of(next.effects.begin(), next.effects.end(), lacks_former))
    return restart_history(next.seq);
  history_.add(next);
  if (watches_.empty()) return;
  for (const object_effect& effect : next.effects) {
    if (!is_reserved(effect.key.text())) watches_.note_change(effect.key.text(), next.seq);
  }
}

/// Returns why this replica cannot report the changes after `position`. It is known that there is none up to `seq`.
std::error_code core::objection_to_watch(const version& position, std::uint64_t seq) const {
  const bool has_epoch = position.epoch != 0;
  const bool is_just_ahead = position.epoch == epoch() + 1 && position.seq > log_.last_seq();
  const bool is_of_other_history =
      position.epoch < branches_.history_begins() || (position.epoch > epoch() && !is_just_ahead);
  if (has_epoch && is_of_other_history && !mutant(mutation::takes_foreign_position)) return errc::compacted;
  if (position.seq > log_.last_seq())
    return has_epoch && position.epoch < epoch() ? errc::compacted : errc::future_version;
  // The position is that of a record that was lost.
  const bool is_lost = has_epoch && position.seq != 0 && log_.was_assigned_by(position.seq, position.epoch) != true;
  const bool is_kept =
      config_.history_bytes_max != 0 && (seq >= history_.start() || mutant(mutation::watch_ignores_gap));
  return is_lost || !is_kept ? make_error_code(errc::compacted) : std::error_code{};
}

void core::begin_watch(waiting_read read, const step_context& at) {
  const version position = read.asked->after;
  const std::size_t window = read.who.stream == 0 ? 0 : read.asked->window;
  serve_watch({std::move(read), position, position.seq, window}, true, at);
}

/// Gives a watch its last answer. `may_wait`: the query has just arrived, and is held if there is no news.
void core::serve_watch(open_watch watch, bool may_wait, const step_context& at) {
  const waiting_read& read = watch.read;
  if (!may_answer() || is_cut_off(at.now)) return refuse_read(read.who, reply_status::not_serving, at);
  const version& position = watch.position;
  const std::uint64_t seq = watch.seen;
  query_result result{.part = {.after = position.seq}};
  result.refusal = objection_to_watch(position, seq);
  if (result.refusal) {
    // The head has all records, and has been a replica for longest.
    if (!is_head()) return refuse_read(read.who, reply_status::not_head, at);
    const bool is_in_force = view_.leases != lease_mode::timed || at.now < lease_.until();
    if (!is_in_force) return refuse_read(read.who, reply_status::not_serving, at);
    if (follows_views() && position.epoch > epoch() && !later_epochs_.is_foreign(position.epoch)) {
      if (later_epochs_.note(position.epoch, next_question_)) heard_of(position.epoch, at);
      return refuse_read(read.who, reply_status::not_serving, at);
    }
    if (result.refusal == errc::compacted) ++counters_.watches_compacted;
    result.found.as_of = {epoch(), config_.history_bytes_max == 0 ? commit_ : history_.start()};
    return answer_query(read.who, std::move(result), at);
  }
  if (!takes_answers(read.who.stream)) return refuse_busy_read(read.who, at);
  // A new watch can take the place of another between two of its queries. That one must not fail then.
  const bool is_continued = read.asked->is_continued || watch.window != 0;
  if (may_wait && watches_.size() / (is_continued ? 2 : 1) >= config_.watches_max) {
    const accepted_link* const client = accepted_.find(read.who.stream);
    if (client != nullptr && client->version < stream_version_with_large_records) return refuse_busy_read(read.who, at);
    result.refusal = errc::too_many_watches;
    return answer_query(read.who, std::move(result), at);
  }
  const bool is_ahead = seq > commit_;
  result.found.as_of = is_ahead ? position : version{epoch(), history_.read(read.asked->range, seq, commit_, result)};
  // After a change of the view, the watch learns a position that a new replica will have in its history.
  const bool has_news =
      !is_ahead && (!result.changes.empty() || result.found.as_of.seq < commit_ || position.epoch != epoch());
  if (has_news || !may_wait) return answer_query(read.who, std::move(result), at);
  watch.seen = std::max(seq, commit_);
  watches_.hold(std::move(watch), history_.added(), at.now);
}

/// Sends the new changes to the watches whose windows take them. These stay held. The watches of a range share one
/// encoded reply. A change of the view or a gap in the history ends all held watches, so their positions are valid.
void core::push_changes(const step_context& at) {
  struct {
    key_range range;
    std::optional<std::uint64_t> after;
    std::size_t changes = 0;
    std::size_t weight = 0;
    bool is_complete = false;
  } reply;  // that is in `scratch_`
  const auto prepare = [&](const open_watch& watch) {
    query_result result;
    result.found.as_of = {epoch(), history_.read(watch.read.asked->range, watch.seen, commit_, result)};
    const bool is_complete = result.found.as_of.seq == commit_;
    reply = {watch.read.asked->range, watch.seen, result.changes.size(), result.weight(), is_complete};
    encode_query_reply(scratch_, epoch(), 0, result);
  };
  const bool is_serving = may_answer() && !is_cut_off(at.now);
  watches_.offer_changes([&](open_watch& watch) {
    if (watch.seen >= commit_) return true;
    const asker& who = watch.read.who;
    if (!is_serving || watch.window == 0 || !takes_answers(who.stream)) return false;
    if (reply.after != watch.seen || reply.range != watch.read.asked->range) prepare(watch);
    if (!reply.is_complete || reply.weight > watch.window) return false;
    readdress_query_reply(scratch_, who.request, {.after = watch.position.seq, .goes_on = true});
    send(who.stream, at);
    count_answer(who.stream, reply.weight);
    counters_.changes_sent += reply.changes;
    watch.window -= reply.weight;
    watch.position = {epoch(), watch.seen = commit_};
    return true;
  });
}

void core::tend_watches(const step_context& at) {
  if (!watches_.empty()) {
    if (watches_.has_changes()) push_changes(at);
    const std::uint64_t half = config_.history_bytes_max / 2;
    watches_.wake_idle(std::max(history_.added(), half) - half, commit_, at.now);
    for (open_watch& each : watches_.take_due()) serve_watch(std::move(each), false, at);
  }
  history_.trim(config_.history_bytes_max);
}

}  // namespace artillery::replication
