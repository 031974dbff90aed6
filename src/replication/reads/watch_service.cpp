#include "replication/reads/watch_service.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "replication/mutant.hpp"

namespace artillery::replication {

void watch_service::begin(waiting_read read, const branch_history& branches, const read_step& step) {
  const version position = read.asked->after;
  const std::size_t window = read.who.stream == 0 ? 0 : read.asked->window;
  serve({std::move(read), position, position.seq, window}, true, branches, step);
}

void watch_service::note_committed(const record& next, const replica_step& step) {
  if (step.config.history_bytes_max == 0 || !step.place.is_replica()) return;
  const auto lacks_former = [&](const object_effect& each) { return each.former == next.version(); };
  if (next.seq > history_.start() && std::any_of(next.effects.begin(), next.effects.end(), lacks_former))
    return restart_history(next.seq);
  history_.add(next);
  if (watches_.empty()) return;
  for (const object_effect& effect : next.effects) {
    if (!is_reserved(effect.key.text())) watches_.note_change(effect.key.text(), next.seq);
  }
}

void watch_service::flush(const branch_history& branches, const read_step& step) {
  if (!watches_.empty()) {
    if (watches_.has_changes()) push_changes(step);
    const std::uint64_t half = step.config.history_bytes_max / 2;
    watches_.wake_idle(std::max(history_.added(), half) - half, step.data.commit(), step.now);
    for (open_watch& each : watches_.take_due()) serve(std::move(each), false, branches, step);
  }
  history_.trim(step.config.history_bytes_max);
}

void watch_service::end_lease_wait(const branch_history& branches, const read_step& step) {
  for (open_watch& each : std::exchange(unleased_, {})) serve(std::move(each), false, branches, step);
}

void watch_service::cancel(own_requests which) {
  watches_.cancel(which);
  std::erase_if(unleased_, [&](const open_watch& each) { return which.contains(each.read.who); });
}

void watch_service::forget(std::uint64_t stream) {
  watches_.forget(stream);
  std::erase_if(unleased_, [&](const open_watch& each) { return each.read.who.stream == stream; });
}

void watch_service::begin_epoch(bool was_replica, const ledger& data) {
  later_epochs_ = {};
  // A checkpoint does not tell which versions the records after it replace. So the history begins only now.
  if (!was_replica) history_.restart(data.log().last_seq());
  watches_.wake_all(data.commit());
}

void watch_service::restart_history(std::uint64_t seq) {
  history_.restart(seq);
  watches_.wake_all(seq - 1);
}

void watch_service::describe(replica_status& into) const {
  into.watches = watches_.size();
  into.history_bytes = history_.weight();
}

/// Returns why this replica cannot report the changes after `position`. It is known that there is none up to `seq`.
std::error_code watch_service::objection_to(const version& position, std::uint64_t seq, const branch_history& branches,
                                            const read_step& step) const {
  const bool has_epoch = position.epoch != 0;
  const bool is_just_ahead = position.epoch == step.place.epoch() + 1 && position.seq > step.data.log().last_seq();
  const bool is_of_other_history =
      position.epoch < branches.history_begins() || (position.epoch > step.place.epoch() && !is_just_ahead);
  if (has_epoch && is_of_other_history && !mutant(mutation::takes_foreign_position)) return errc::compacted;
  if (position.seq > step.data.log().last_seq())
    return has_epoch && position.epoch < step.place.epoch() ? errc::compacted : errc::future_version;
  // The position is that of a record that was lost.
  const bool is_lost =
      has_epoch && position.seq != 0 && step.data.log().was_assigned_by(position.seq, position.epoch) != true;
  const bool is_kept =
      step.config.history_bytes_max != 0 && (seq >= history_.start() || mutant(mutation::watch_ignores_gap));
  return is_lost || !is_kept ? make_error_code(errc::compacted) : std::error_code{};
}

/// Gives a watch its last answer. `may_wait`: the query has just arrived, and is held if there is no news.
void watch_service::serve(open_watch watch, bool may_wait, const branch_history& branches, const read_step& step) {
  const waiting_read& read = watch.read;
  if (!step.data.may_answer(step.place) || step.is_cut_off()) return step.refuse(read.who, reply_status::not_serving);
  const version& position = watch.position;
  const std::uint64_t seq = watch.seen;
  query_result result{.part = {.after = position.seq}};
  result.refusal = objection_to(position, seq, branches, step);
  if (result.refusal) {
    // The head has all records, and has been a replica for longest.
    if (!step.place.is_head()) return step.refuse(read.who, reply_status::not_head);
    if (step.authority.has_lapsed(step)) {
      if (unleased_.size() < step.config.watches_max && step.await_lease())
        return unleased_.push_back(std::move(watch));
      return step.refuse(read.who, reply_status::not_serving);
    }
    if (step.place.follows_views() && position.epoch > step.place.epoch() &&
        !later_epochs_.is_foreign(position.epoch)) {
      if (later_epochs_.note(position.epoch, step.authority.next_question()))
        step.authority.on_later_epoch(position.epoch, step);
      return step.refuse(read.who, reply_status::not_serving);
    }
    if (result.refusal == errc::compacted) ++step.counters.watches_compacted;
    result.found.as_of = {step.place.epoch(),
                          step.config.history_bytes_max == 0 ? step.data.commit() : history_.start()};
    return step.answer_query(read.who, std::move(result));
  }
  if (!step.links.takes_answers(read.who.stream)) return step.refuse_busy(read.who);
  // A new watch can take the place of another between two of its queries. That one must not fail then.
  const bool is_continued = read.asked->is_continued || watch.window != 0;
  if (may_wait && watches_.size() / (is_continued ? 2 : 1) >= step.config.watches_max) {
    const accepted_link* const client = step.links.find(read.who.stream);
    if (client != nullptr && client->version < stream_version_with_large_records) return step.refuse_busy(read.who);
    result.refusal = errc::too_many_watches;
    return step.answer_query(read.who, std::move(result));
  }
  const bool is_ahead = seq > step.data.commit();
  result.found.as_of =
      is_ahead ? position
               : version{step.place.epoch(), history_.read(read.asked->range, seq, step.data.commit(), result)};
  // After a change of the view, the watch learns a position that a new replica will have in its history.
  const bool has_news = !is_ahead && (!result.changes.empty() || result.found.as_of.seq < step.data.commit() ||
                                      position.epoch != step.place.epoch());
  if (has_news || !may_wait) return step.answer_query(read.who, std::move(result));
  watch.seen = std::max(seq, step.data.commit());
  watches_.hold(std::move(watch), history_.added(), step.now);
}

/// Sends the new changes to the watches whose windows take them. These stay held. The watches of a range share one
/// encoded reply. A change of the view or a gap in the history ends all held watches, so their positions are valid.
void watch_service::push_changes(const read_step& step) {
  struct {
    key_range range;
    std::optional<std::uint64_t> after;
    std::size_t changes = 0;
    std::size_t weight = 0;
    bool is_complete = false;
  } reply;  // that is in `at.scratch`
  const auto prepare = [&](const open_watch& watch) {
    query_result result;
    result.found.as_of = {step.place.epoch(),
                          history_.read(watch.read.asked->range, watch.seen, step.data.commit(), result)};
    const bool is_complete = result.found.as_of.seq == step.data.commit();
    reply = {watch.read.asked->range, watch.seen, result.changes.size(), result.weight(), is_complete};
    encode_query_reply(step.scratch, step.place.epoch(), 0, result);
  };
  const bool is_serving = step.data.may_answer(step.place) && !step.is_cut_off();
  watches_.offer_changes([&](open_watch& watch) {
    if (watch.seen >= step.data.commit()) return true;
    const asker& who = watch.read.who;
    if (!is_serving || watch.window == 0 || !step.links.takes_answers(who.stream)) return false;
    if (reply.after != watch.seen || reply.range != watch.read.asked->range) prepare(watch);
    if (!reply.is_complete || reply.weight > watch.window) return false;
    readdress_query_reply(step.scratch, who.request, {.after = watch.position.seq, .goes_on = true});
    step.send_encoded(who.stream);
    step.links.count_answer(who.stream, reply.weight);
    step.counters.changes_sent += reply.changes;
    watch.window -= reply.weight;
    watch.position = {step.place.epoch(), watch.seen = step.data.commit()};
    return true;
  });
}

}  // namespace artillery::replication
