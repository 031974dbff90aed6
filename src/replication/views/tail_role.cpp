#include "replication/views/tail_role.hpp"

#include <cstdint>

#include "base/deadline.hpp"
#include "replication/views/next_view.hpp"

namespace artillery::replication {

tail_state tail_role::state(const placement& place) const noexcept {
  if (!place.is_tail()) return tail_state::none;
  if (opening_.is_frozen()) return tail_state::frozen;
  return opening_.is_open() ? tail_state::open : tail_state::waiting_for_leases;
}

bool tail_role::begin_epoch(const view_transition& from, authority_client& authority, const replica_step& step) {
  promoting_.reset();
  carry_ended_readers(step.place.view());
  if (!step.place.is_tail()) {
    opening_.end();
    return false;
  }
  const bool had_right = from.was_tail && (opening_.keeps_right() || mutant(mutation::right_by_position));
  const bool left_out = mutant(mutation::no_gate) || (from.was_learner && mutant(mutation::append_without_gate));
  const bool gated = has_gate(step.place.view()) && !left_out;
  opening_.begin(had_right,
                 gated ? step.now + gate_length(step.place.view().lease, step.place.view().drift_ppm) : step.now);
  awaited_.clear();
  if (!gated) return true;
  ++step.counters.gates_waited;
  awaited_ = step.place.view().readers;
  std::erase_if(awaited_, [&](const replica_id& reader) { return is_replica(step.place.view(), reader); });
  for (const ended_reader& each : ended_) std::erase(awaited_, each.id);
  if (awaited_.empty()) return confirm_gate(step);
  if (mutant(mutation::early_before_adoption) && authority.is_asking_quiet()) return false;
  authority.ask_quiet(step.place.view().epoch, step.place.chosen_in(), awaited_, step);
  return false;
}

/// Only a replica of a view gets a lease in it. A view that was skipped here may have listed the name again.
void tail_role::carry_ended_readers(const view& next) {
  std::erase_if(ended_, [&](const ended_reader& each) {
    return each.epoch < next.epoch - 1 || is_replica(next, each.id) || std::ranges::count(next.readers, each.id) == 0;
  });
  for (ended_reader& each : ended_) each.epoch = std::max(each.epoch, next.epoch);
}

void tail_role::ask_quiet(authority_client& authority, const replica_step& step) const {
  if (is_gated(step.place) && !awaited_.empty() && authority.quiet_at() <= step.now)
    authority.ask_quiet(step.place.view().epoch, step.place.chosen_in(), awaited_, step);
}

bool tail_role::on_quieted(const authority_quieted& answer, authority_client& authority, const replica_step& step) {
  if (!authority.on_quieted(answer, is_gated(step.place), step)) return false;
  ++step.counters.gates_ended_early;
  opening_.hurry(step.now);
  return opening_.is_due(step.now);
}

bool tail_role::note_former_name(const hello& peer, const replica_step& step) {
  const view& now = step.place.view();
  if (peer.former == 0 || peer.epoch < now.epoch) return false;
  const replica_id former{peer.from.node, peer.former};
  std::erase_if(ended_, [&](const ended_reader& each) { return each.id == former; });
  if (std::ranges::count(now.readers, former) != 0 || is_learner(now, former)) ended_.push_back({former, peer.epoch});
  if (!step.place.is_tail() || awaited_.empty()) return false;
  std::erase(awaited_, former);
  if (mutant(mutation::one_confirms_for_all)) awaited_.clear();
  return awaited_.empty() && !opening_.is_open() && confirm_gate(step);
}

bool tail_role::confirm_gate(const replica_step& step) {
  ++step.counters.gates_confirmed;
  opening_.hurry(step.now);
  return opening_.is_due(step.now);
}

bool tail_role::begin_promotion(const learner_feeds& feeds, const probe_rounds& probes, const ledger& data,
                                const replica_step& step) {
  if (step.now < promote_at_) return false;
  const learner_feed* best = nullptr;
  for (const learner_feed& feed : feeds) {
    const bool is_complete = feed.parts_taken == feed.parts_sent || mutant(mutation::checkpoint_counts_early);
    const bool is_near = is_complete && feed.is_near(data.log().last_seq(), step.config.freeze_max, step.now);
    if (!feed.is_reached || (!is_near && !mutant(mutation::learner_not_caught_up))) continue;
    if (probes.holds_back(feed, step)) continue;
    // A learner whose disk is full would never catch up.
    if (best == nullptr || (step.place.waits_for_disks() && feed.synced > best->synced)) best = &feed;
  }
  if (best == nullptr) return false;
  opening_.freeze(data.log().last_seq(), step.now);
  promoting_ = best->id;
  freeze_max_ = std::max(step.config.freeze_max, probes.sync_allowance(best->id, step));
  ++step.counters.freezes;
  return true;
}

std::optional<view> tail_role::promotion(const learner_feeds& feeds, const placement& place) const {
  const learner_feed* const feed = promoting_ ? feeds.find(*promoting_) : nullptr;
  if (feed == nullptr || !has_caught_up(*feed, place)) return std::nullopt;
  // A tail that waits only for disks has passed its gate. The learner has not received the readers' reports.
  const bool is_gate_confirmed = has_gate(place.view()) && awaited_.empty();
  return with_tail(place.view(), feed->id, opening_.is_open() || is_gate_confirmed);
}

bool tail_role::has_waited_in_vain(const learner_feeds& feeds, const replica_step& step) const {
  return !promoting_ || feeds.find(*promoting_) == nullptr || opening_.frozen_at() + freeze_max_ <= step.now;
}

void tail_role::thaw(const replica_step& step) {
  opening_.thaw();
  promoting_.reset();
  promote_at_ = step.now + 2 * freeze_max_;
}

std::optional<time_point> tail_role::next_deadline(bool may_open, const authority_client& authority,
                                                   const placement& place) const {
  std::optional<time_point> next;
  if (is_gated(place) && !awaited_.empty()) next = authority.quiet_at();
  if (is_gated(place) && !opening_.is_frozen() && may_open) next = detail::earlier_of(next, opening_.opens_at());
  if (opening_.is_frozen() && !authority.is_proposing())
    next = detail::earlier_of(next, opening_.frozen_at() + freeze_max_);
  return next;
}

void tail_role::hash(detail::state_hash& into, time_point now, hash_scope scope) const {
  opening_.hash(into, now);
  if (!scope.views) return;
  into.add(promote_at_, now).add(promoting_.has_value()).add(awaited_.size());
  if (promoting_) into.add(promoting_->node).add(promoting_->incarnation);
  for (const replica_id& each : awaited_) into.add(each.node).add(each.incarnation);
  for (const ended_reader& each : ended_) into.add(each.id.node).add(each.id.incarnation).add(each.epoch);
}

bool tail_role::has_caught_up(const learner_feed& feed, const placement& place) const noexcept {
  if (mutant(mutation::learner_not_caught_up)) return feed.stream != 0;
  const bool is_complete = feed.parts_taken == feed.parts_sent || mutant(mutation::checkpoint_counts_early);
  const bool counts_disk = place.waits_for_disks() && !mutant(mutation::append_counts_held);
  const std::uint64_t holds = counts_disk ? feed.synced : feed.position;
  return feed.is_fed() && is_complete && holds >= opening_.frozen_last();
}

}  // namespace artillery::replication
