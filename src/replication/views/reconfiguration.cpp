#include "replication/views/reconfiguration.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "base/deadline.hpp"
#include "replication/mutant.hpp"
#include "replication/ticks.hpp"
#include "replication/views/enough_copies.hpp"
#include "replication/views/failure_detector.hpp"
#include "replication/views/next_view.hpp"

namespace artillery::replication {

namespace {

constexpr std::size_t changes_max = 32;

bool is_kept_out(const view& now, const node_id& who) noexcept {
  return std::find(now.kept_out.begin(), now.kept_out.end(), who) != now.kept_out.end();
}

bool is_done(const placement& place, const view_change& what) noexcept {
  const view& now = place.view();
  switch (what.what) {
    case view_change::kind::add:
      return includes_node(now.replicas, what.node) || includes_node(now.learners, what.node);
    case view_change::kind::promote: return includes_node(now.replicas, what.node);
    case view_change::kind::remove:
      return !includes_node(now.replicas, what.node) && !includes_node(now.learners, what.node) &&
             is_kept_out(now, what.node);
    case view_change::kind::readmit: return !is_kept_out(now, what.node);
    case view_change::kind::repair: return true;
    case view_change::kind::restart: return place.is_listed_as_replica();
    case view_change::kind::withdraw: return !place.is_listed_as_replica();
  }
  return true;
}

/// Whether the node of a silent learner asks to join under another name. It may have changed its address, which ends no
/// stream. Silence alone must not end a copy, and neither must the request, which may come from an earlier process.
bool is_superseded(const learner_feed& feed, const join_requests& joins, const link_table& links,
                   const replica_step& step) noexcept {
  const candidate* const asks = joins.find(feed.id.node);
  const accepted_link* const link = links.find(feed.stream);
  return asks != nullptr && asks->who.id != feed.id && link != nullptr &&
         link->heard_at + step.config.silence_max <= step.now;
}

/// Returns why the change is impossible, if that is known already.
std::optional<errc> objection_to_change(const view_change& what, std::optional<errc> against_restart,
                                        const placement& place) {
  if (what.what == view_change::kind::restart) return against_restart;
  if (!place.is_replica() || !place.follows_views()) return errc::not_serving;
  // The sender has judged that view. A later one may have drained the node, or admitted another one in its place.
  const bool adds_or_removes = what.what == view_change::kind::add || what.what == view_change::kind::remove;
  if (adds_or_removes && what.epoch != 0 && what.epoch != place.view().epoch) return errc::stale_epoch;
  if (what.what == view_change::kind::withdraw) {
    if (what.epoch != place.view().epoch) return errc::stale_epoch;
    return place.has_one_replica() ? std::optional{errc::invalid_argument} : std::nullopt;
  }
  const bool of_node = what.what != view_change::kind::repair;
  if (of_node && what.node.is_none()) return errc::invalid_argument;
  const bool by_tail = what.what == view_change::kind::add || what.what == view_change::kind::promote;
  if (by_tail && !place.is_tail()) return errc::not_tail;
  const bool is_last_one = place.has_one_replica() && includes_node(place.view().replicas, what.node);
  if (what.what == view_change::kind::remove && is_last_one) return errc::invalid_argument;
  const bool is_known =
      includes_node(place.view().replicas, what.node) || includes_node(place.view().learners, what.node);
  if (what.what == view_change::kind::promote && !is_known) return errc::invalid_argument;
  return std::nullopt;
}

}  // namespace

bool reconfiguration::request(request_id id, const view_change& what, std::optional<time_point> deadline,
                              std::optional<errc> against_restart, const replica_step& step) {
  if (const auto objection = objection_to_change(what, against_restart, step.place);
      objection || changes_.size() == changes_max) {
    step.out.changed(id, objection.value_or(errc::busy));
    return false;
  }
  const bool is_of_view = what.epoch != 0 && !mutant(mutation::restarts_any_view);
  changes_.push_back({id, what, deadline, step.now, is_of_view ? what.epoch : step.place.view().epoch});
  if (what.what == view_change::kind::add) requested_learner_ = what.node;
  if (what.what == view_change::kind::repair) {
    next_look_ = step.now;
    repair_.forgive();
  }
  return true;
}

void reconfiguration::cancel(request_id request) {
  std::erase_if(changes_, [request](const asked_change& each) { return each.request == request; });
}

void reconfiguration::settle(std::optional<errc> against_restart, const replica_step& step) {
  std::vector<asked_change> asked = std::exchange(changes_, {});
  for (const asked_change& each : asked) {
    if (is_done(step.place, each.what)) {
      step.out.changed(each.request, {});
    } else if (each.what.what == view_change::kind::restart && each.asked_in != step.place.view().epoch) {
      step.out.changed(each.request, errc::chain_in_use);  // another view was chosen
    } else if (const auto objection = objection_to_change(each.what, against_restart, step.place)) {
      step.out.changed(each.request, *objection);
    } else if (each.deadline && *each.deadline <= step.now) {
      step.out.changed(each.request, errc::timed_out);
    } else {
      changes_.push_back(each);
    }
  }
}

std::optional<time_point> reconfiguration::restart_asked_at() const noexcept {
  const auto asked = std::find_if(changes_.begin(), changes_.end(), [](const asked_change& each) {
    return each.what.what == view_change::kind::restart;
  });
  return asked == changes_.end() ? std::nullopt : std::optional{asked->asked_at};
}

std::optional<view> reconfiguration::asked_step(const join_requests& joins, const placement& place) const {
  for (const asked_change& each : changes_) {
    if (each.what.what == view_change::kind::remove) {
      if (auto next = keeping_out(place.view(), each.what.node, place.tail_opened())) return next;
    }
    if (each.what.what == view_change::kind::readmit) {
      if (auto next = readmitting(place.view(), each.what.node, place.tail_opened())) return next;
    }
    if (each.what.what == view_change::kind::withdraw) {
      if (auto next = without(place.view(), {&place.self(), 1}, place.tail_opened())) return next;
    }
    if (each.what.what != view_change::kind::add) continue;
    const candidate* const asks = joins.find(each.what.node);
    if (asks == nullptr) continue;
    if (auto next = with_learner(place.view(), asks->who, place.tail_opened())) return next;
  }
  return std::nullopt;
}

void reconfiguration::begin_epoch(const view& before, const replica_step& step) {
  // Any restarted node may become the tail. One that took part in the election counts the time from its end.
  const view& found = before.epoch == 0 ? step.place.view() : before;
  const bool restarts_alone = (before.epoch == 0 || was_passive_) && step.place.has_one_replica();
  if (restarts_alone && found.storage == storage_mode::disk) {
    std::vector<member> former = found.replicas;
    // The view no longer lists replicas that have left. Most of them are voters.
    const bool is_short = former.size() < step.config.replicas_wanted;
    if (is_short) former.insert(former.end(), found.voters.begin(), found.voters.end());
    if (!is_short || !found.voters.empty()) repair_.reserve_places(former, step.now + 3 * step.config.failed_after);
  }
  was_passive_ = step.place.is_passive();
  if (!includes_node(step.place.view().learners, requested_learner_)) requested_learner_ = {};
  repair_.followed(before, step.place.view(), step.now);
  repair_.set_short(!are_enough_copies(step.place.view().replicas.size(), step.config));
}

void reconfiguration::hint(const node_id& about, peer_hint what, time_point now) {
  if (what == peer_hint::left) repair_.leaves(about, now);
  if (what == peer_hint::present) repair_.returned(about);
}

bool reconfiguration::takes_look(const replica_step& step) noexcept {
  if (step.now < next_look_) return false;
  // By default, a fifth coincides with every second renewal of the leases.
  next_look_ = shares_ticks(step.config) ? next_tick(step.now, step.config.failed_after / 5)
                                         : step.now + step.config.failed_after / 4;
  return true;
}

std::optional<view> reconfiguration::repair_step(std::vector<replica_id> failed, const join_requests& joins,
                                                 const learner_feeds& feeds, const link_table& links,
                                                 const settings_exchange& settings, const replica_step& step) const {
  chain_health seen{.self = step.place.self(),
                    .failed = std::move(failed),
                    .candidates = {},
                    .tail_opened = step.place.tail_opened(),
                    .needs_replacement = failure_detector::needs_replacement(settings.marks(step.place), step)};
  const bool is_trimming = settings.is_trimming(step.place);
  if (is_trimming) seen.required = settings.size().keep;
  for (const learner_feed& feed : feeds) {
    // A requested learner may be the successor of a leaving replica, for whose exit the shrink waits.
    const bool is_wanted = std::ranges::count(seen.required, feed.id.node) != 0 || feed.id.node == requested_learner_;
    const bool is_surplus = is_trimming && !seen.needs_replacement && !is_wanted;
    const bool is_in_the_way = (learner_feeds::seems_unreachable(feed, links, step) || feed.stays_slow) &&
                               is_wanted_by_others(feed, joins, step);
    const bool is_away = (feed.stream == 0 && feed.since + step.config.failed_after <= step.now) ||
                         is_superseded(feed, joins, links, step);
    if (feed.lags || is_in_the_way || is_away || is_surplus || settings.cannot_store(feed.id.node, step.place))
      seen.failed.push_back(feed.id);
  }
  for (const candidate& each : joins.candidates()) {
    if (!settings.cannot_store(each.who.id.node, step.place)) seen.candidates.push_back(each.who);
  }
  return repair_.next_step(step.place.view(), seen, step.now);
}

bool reconfiguration::may_end_first_epoch(const link_table& links, const replica_step& step) noexcept {
  if (!step.place.is_new_chain() || !step.place.tail_opened()) return false;
  const time_point patience_over = step.place.adopted_at() + step.config.failed_after + 2 * step.config.silence_max;
  return step.place.is_head() ||
         (step.place.is_tail() && links.predecessor() != 0 &&
          std::max(links.predecessor_since() + step.config.silence_max, patience_over) <= step.now);
}

bool reconfiguration::has_dropped_readers(const settings_exchange& settings, const placement& place) noexcept {
  const view& now = place.view();
  return settings.is_trimming(place) && place.is_head() && now.storage == storage_mode::memory &&
         now.replicas.size() == settings.size().replicas && now.readers.size() > now.replicas.size();
}

std::optional<time_point> reconfiguration::next_deadline(const placement& place) const {
  std::optional<time_point> next;
  if (place.is_replica() && (place.follows_views() || mutant(mutation::deadline_stays))) next = next_look_;
  for (const asked_change& each : changes_) next = detail::earlier_of(next, each.deadline);
  return next;
}

void reconfiguration::hash(detail::state_hash& into, time_point now) const {
  into.add(changes_.size()).add(next_look_, now);
  into.add(was_passive_).add(requested_learner_);
  repair_.hash(into, now);
}

/// Whether another node that could be admitted waits for the place of this learner.
bool reconfiguration::is_wanted_by_others(const learner_feed& feed, const join_requests& joins,
                                          const replica_step& step) const {
  return std::any_of(joins.candidates().begin(), joins.candidates().end(), [&](const candidate& other) {
    const node_id& node = other.who.id.node;
    return node != feed.id.node && !is_kept_out(step.place.view(), node) && !repair_.kept_out_until(node, step.now);
  });
}

}  // namespace artillery::replication
