#include "membership/swim/join_progress.hpp"

#include <algorithm>
#include <utility>

#include "membership/maps/map_mutant.hpp"

namespace artillery::membership {
namespace {

/// Interval at which the timeouts are checked while something waits.
constexpr duration join_poll_interval = std::chrono::milliseconds{25};

duration leave_delay_limit(const config& settings) noexcept {
  if (mutant(map_mutation::leave_waits_too_long)) return settings.leave_timeout;
  return std::min(leave_delay_max, settings.leave_timeout * 3 / 4);
}

void finish_waits(std::vector<std::uint64_t>& calls, std::error_code error, const step_context& step) {
  for (const std::uint64_t each : std::exchange(calls, {})) step.notices.emplace_back(finished_sync{each, error});
}

}  // namespace

bool join_progress::poll(parts with, const step_context& step) {
  follow_members(with, step);
  if (leave_called_at_ && is_leave_due(with, step)) {
    round_.reset();
    poll_at_.reset();
    return true;
  }
  if (!leave_called_at_) poll_waits(with, step);
  if (has_expired(poll_at_, step.now)) poll_at_.reset();
  const bool has_waits = step.members.present() > 0 && (!waiting_.empty() || !queued_.empty());
  run_timer_if(has_waits || leave_called_at_ || with.events.is_offering(), poll_at_, step.now + join_poll_interval);
  return false;
}

// ---- the join ----

bool join_progress::is_searching(parts with, const step_context& step) const {
  return (step.now < discovery_.ends_at() && !mutant(map_mutation::join_ignores_discovery)) ||
         (is_resolving_ && !mutant(map_mutation::join_ignores_look_ups)) ||
         (with.seeds.awaits_answer(with.streams, step) && !mutant(map_mutation::join_ignores_seeds));
}

void join_progress::follow_members(parts with, const step_context& step) {
  is_joined_ = step.members.present() > 0 && (is_joined_ || !is_searching(with, step));
  if (with.events.is_first_search() && (!is_searching(with, step) || mutant(map_mutation::skips_events_of_others)))
    with.events.end_first_search();
  if (leave_called_at_) return;
  if (with.events.is_offering() && (is_joined_ || !is_searching(with, step))) with.events.offer_after({});
  if (has_expired(early_.spread_at, step.now)) early_ = {};
  run_timer_if(is_joined_ && !early_.empty(), early_.spread_at, step.now + 2 * step.settings.probe_interval);
}

// ---- calls that wait ----

void join_progress::drop_wait(std::uint64_t call) {
  std::erase(queued_, call);
  if (std::erase(waiting_, call) != 0 && waiting_.empty()) round_.reset();
}

void join_progress::poll_waits(parts with, const step_context& step) {
  while (is_joined_ && (round_ || !queued_.empty())) {
    if (!round_) {
      round_.emplace(sync_round::goal::fetch, contacts_);
      waiting_ = std::exchange(queued_, {});
    }
    if (!round_->poll(with.maps, with.streams, step)) return;
    round_.reset();
    finish_waits(waiting_, {}, step);
  }
}

// ---- early writes ----

void join_progress::on_map_write(parts with, const step_context& step) {
  written_at_ = step.now;
  follow_members(with, step);
  early_.has_map |= !is_joined_;
}

void join_progress::on_broadcast(parts with, const step_context& step) {
  written_at_ = step.now;
  follow_members(with, step);
  if (is_joined_ || mutant(map_mutation::drops_early_events)) return;
  if (!early_.has_events()) early_.events_after = with.events.sent();
  early_.last_event = with.events.sent() + 1;
  if (!with.events.is_offering() && is_searching(with, step)) with.events.offer_after(with.events.sent());
}

/// A view states how many events of this node its sender has. Before the join, the sender may be about to leave, too.
void join_progress::on_view(const stream& by, const push_pull& part, const step_context& step) {
  constexpr std::size_t contacts_max = 8;
  std::erase(contacts_, by.who);
  if (contacts_.size() == contacts_max) contacts_.erase(contacts_.begin());
  contacts_.push_back(by.who);
  if (is_joined_ && early_.has_events()) {
    for (const push_pull_entry& each : part.entries) {
      const bool is_own = each.claim.about == step.self.id() && each.claim.boot == step.self.boot();
      if (is_own) early_.events_after = std::max(early_.events_after, each.events_base);
    }
  }
  // A delivery repeats the exchange until the partner has fetched the events.
  if (round_ && !(leave_called_at_ && early_.has_events())) round_->on_view(by, part, step);
}

// ---- the leave ----

bool join_progress::begin_leave(user_events& events, const step_context& step) {
  finish_waits(waiting_, errc::has_left, step);
  finish_waits(queued_, errc::has_left, step);
  round_.reset();
  poll_at_.reset();
  if (mutant(map_mutation::leaves_before_join)) return false;
  if (early_.empty() && !mutant(map_mutation::delays_every_leave)) return false;
  leave_called_at_ = step.now;
  if (early_.has_events()) events.offer_after(early_.events_after);
  return true;
}

bool join_progress::is_leave_due(parts with, const step_context& step) {
  if (leave_delay(step) == leave_delay_limit(step.settings)) return true;
  if (is_joined_) {
    if (!round_) round_.emplace(sync_round::goal::deliver, contacts_);
    return round_->poll(with.maps, with.streams, step);
  }
  // The program may have started discovery later than this node.
  return !is_searching(with, step) && has_expired(written_at_, step.now - discovery_round);
}

duration join_progress::leave_delay(const step_context& step) const noexcept {
  return std::min(step.now - leave_called_at_.value_or(step.now), leave_delay_limit(step.settings));
}

void join_progress::finish_leave(bool is_acknowledged, const map_sharing& maps, const step_context& step) const {
  if (mutant(map_mutation::hides_undelivered)) return;
  const bool is_cut_off = written_at_ && !is_acknowledged && step.members.present() > 0;
  if (is_cut_off || early_.has_events() || (early_.has_map && !maps.is_handed_over(step)))
    step.notices.emplace_back(unconfirmed_writes{});
}

void join_progress::postpone(duration by) noexcept {
  // Only while something waits is the pause known to have begun during the round of discovery.
  if (poll_at_ && *poll_at_ <= discovery_.ends_at()) discovery_.start(discovery_.ends_at(), by);
  for (auto* timer : {&poll_at_, &leave_called_at_, &early_.spread_at}) postpone_timer(*timer, by);
}

void join_progress::hash(detail::state_hash& into, time_point now) const {
  discovery_.hash(into, now);
  into.add(is_resolving_).add(is_joined_).add(waiting_.size()).add(queued_.size());
  into.add(early_.has_map).add(early_.events_after).add(early_.last_event).add(early_.spread_at, now);
  into.add(leave_called_at_, now).add(poll_at_, now);
  if (written_at_) into.add(std::min(now - *written_at_, discovery_round));
  for (const node_id& each : contacts_) into.add(each);
  if (round_) round_->hash(into, now);
}

}  // namespace artillery::membership
