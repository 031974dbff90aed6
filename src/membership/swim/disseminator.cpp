#include "membership/swim/disseminator.hpp"

#include <algorithm>
#include <utility>

#include "membership/mutant.hpp"

namespace artillery::membership {
namespace {

/// Number of rounds in which news is pushed before it waits for the gossip tick. If each member sends three copies per
/// round, two rounds miss one member in four hundred; one round would miss one in twenty.
constexpr std::uint32_t push_rounds = 2;

/// Random present members, and one that failed recently: if only the network failed, it still receives news.
std::vector<endpoint> pick_targets(std::size_t count, const step_context& step) {
  std::vector<endpoint> targets;
  for (const member_row* row : step.members.draw_present(count, step.random)) targets.push_back(row->at());
  std::vector<const member_row*> lost = step.members.gone_rows();
  std::erase_if(lost, [&](const member_row* row) {
    return row->standing.state != member_state::failed || step.now - row->since >= step.settings.gossip_to_failed;
  });
  if (!lost.empty()) targets.push_back(lost[static_cast<std::size_t>(step.random.below(lost.size()))]->at());
  return targets;
}

/// Time after which the last news has normally arrived at all members.
duration time_to_arrive(const config& settings) noexcept {
  return std::min(settings.gossip_interval, std::max(5 * settings.push_spacing, settings.probe_timeout / 20));
}

}  // namespace

// ---- the queues ----

void disseminator::drop_failures_if_alone(const member_table& members) {
  if (members.present() > 0) return;
  for (const member_row* gone : members.gone_rows()) {
    if (gone->standing.state == member_state::failed) claims_.remove(gone->key);
  }
}

void disseminator::add_own_event(std::uint64_t place, user_events& events, const step_context& step) {
  // Without other members there is no receiver. A member that joins later starts with later events.
  if (step.members.present() == 0) return;
  events_.push(place);
  push_wanted_ = true;
  if (!step.settings.group.is_none()) group_events_.push_back(place);
  protect_own_events(events);
  own_recent_.push_back(step.now);
}

void disseminator::relay_event(std::uint64_t place, const step_context& step) {
  if (events_.size() >= step.settings.broadcasts_max + events_relayed_max) {
    ++step.counted.dropped_over_limit;
    return;
  }
  events_.push(place);
  push_wanted_ = true;
}

void disseminator::expire_recent(const step_context& step) {
  const duration wait = step.settings.gossip_interval * asks_before_more;
  while (!own_recent_.empty() && own_recent_.front() + wait <= step.now) own_recent_.pop_front();
}

/// Keeps own events that were not sent often enough from being discarded.
void disseminator::protect_own_events(user_events& events) {
  std::uint64_t first = ~std::uint64_t{0};
  events_.for_each([&](std::uint64_t place, std::uint32_t) {
    if (user_events::is_own(place)) first = std::min(first, place);
  });
  own_unsent_ = events.keep_own_from(first);
}

// ---- sending ----

/// Claims and events take turns in being packed first, so neither can starve the other. If claims are first, they leave
/// half of the room to events, unless the events need less.
void disseminator::piggyback(datagram_writer& writer, std::uint32_t copies, const node_id& included, content news,
                             const byte_budget& budget, const step_context& step) {
  if (!has_news()) return;
  const std::size_t limit = mutant(mutation::unbounded_datagrams) ? 65'000 : writer.limit();
  // News beyond the byte limit waits: first events, then claims, too.
  if (!budget.allows_claims(limit * copies)) return;
  const bool events_too = budget.allows_events(limit * copies);
  step.counted.events_delayed += events_too || events_.empty() ? 0U : 1U;
  const std::size_t share = writer.size() + (limit - std::min(limit, writer.size())) / 2;
  const auto pack_claims = [&](std::size_t up_to) {
    claims_.offer([&](const node_id& id) {
      if (id == included) return true;
      const auto what = news.claims.claim_to_spread(id, step);
      return !what || writer.add(*what, up_to);
    });
  };
  const auto pack_events = [&](std::size_t up_to) {
    if (!events_too) return;
    events_.offer([&](std::uint64_t place) {
      const event_record* what = news.events.kept(place);
      return what == nullptr || writer.add(*what, up_to);
    });
  };
  // An event may need a whole datagram, so events may use all the room when it is their turn.
  if (events_first_) {
    pack_events(limit);
  } else {
    pack_claims(share);
    pack_events(limit);
  }
  pack_claims(limit);
  events_first_ = !events_first_;
  const std::uint32_t most = mutant(mutation::never_done_telling)
                                 ? ~std::uint32_t{0}
                                 : transmissions_max(step.settings.retransmit_mult, step.members.present() + 1);
  claims_.said(copies, most);
  events_.said(copies, most);
  protect_own_events(news.events);
}

disseminator::round disseminator::send_round(content news, datagram_channel& datagrams, const step_context& step) {
  gossip_at_.reset();  // set again while there is news
  auto targets = pick_targets(step.settings.gossip_fanout, step);
  if (targets.empty() || !has_news()) return {};
  const std::size_t most = targets.size() * step.settings.datagram_max;
  if (datagrams.budget().allows_events(most)) {
    slow_steps_ -= slow_steps_ > 0 ? 1U : 0U;
  } else {
    slow_steps_ = std::min(slow_steps_ + 1, slow_steps_max);
    if (claims_.empty() || !datagrams.budget().allows_claims(most)) {
      ++step.counted.gossips_delayed;
      return {};
    }
  }
  datagram_writer writer = datagrams.begin(gossip{}, datagrams.room_to(targets, step));
  piggyback(writer, static_cast<std::uint32_t>(targets.size()), {}, news, datagrams.budget(), step);
  const std::size_t size = writer.size();
  for (const endpoint& to : targets) {
    ++step.counted.gossips_sent;
    datagrams.send(to, writer, step);
  }
  if (!has_news()) follow_up_at_ = step.now + time_to_arrive(step.settings);
  return {std::move(targets), size};
}

disseminator::round disseminator::push(content news, datagram_channel& datagrams, const step_context& step) {
  const std::uint32_t pushed = step.settings.gossip_fanout * push_rounds;
  if (!claims_.has_fresher(pushed) && !events_.has_fresher(pushed)) {
    push_wanted_ = false;
    push_at_.reset();
    return {};
  }
  if (step.now < push_spacing_.ends_at() && !mutant(mutation::pushes_unspaced)) {
    push_at_ = push_spacing_.ends_at();
    return {};
  }
  push_spacing_.start(step.now, slowed(step.settings.push_spacing));
  round sent = send_round(news, datagrams, step);
  push_wanted_ = step.members.present() > 0 && (claims_.has_fresher(pushed) || events_.has_fresher(pushed));
  push_at_.reset();
  if (push_wanted_) push_at_ = push_spacing_.ends_at();
  return sent;
}

void disseminator::send_to_group(content news, datagram_channel& datagrams, const step_context& step) {
  if (group_claims_.empty() && group_events_.empty()) return;
  datagram_writer writer = datagrams.begin(gossip{}, step.settings.datagram_max);
  const std::size_t empty = writer.size();
  const auto pack = [&](const auto& item) {
    if (writer.add(item) || writer.size() == empty) return;
    ++step.counted.group_datagrams_sent;
    datagrams.send(step.settings.group, writer, step);
    writer = datagrams.begin(gossip{}, step.settings.datagram_max);
    writer.add(item);
  };
  for (const node_id& id : std::exchange(group_claims_, {})) {
    const auto what = news.claims.claim_to_spread(id, step);
    if (what && datagrams.budget().allows_claims(step.settings.datagram_max)) pack(*what);
  }
  for (const std::uint64_t place : std::exchange(group_events_, {})) {
    const event_record* what = news.events.kept(place);
    if (what != nullptr && datagrams.budget().allows_events(step.settings.datagram_max)) pack(*what);
  }
  if (writer.size() == empty) return;
  ++step.counted.group_datagrams_sent;
  datagrams.send(step.settings.group, writer, step);
}

// ---- time ----

const member_row* disseminator::expire_follow_up(const step_context& step) {
  if (!has_expired(follow_up_at_, step.now)) return nullptr;
  follow_up_at_.reset();
  if (!step.self.is_running() || has_news()) return nullptr;
  const auto somebody = step.members.draw_alive(1, step.self.id(), step.random);
  return somebody.empty() ? nullptr : somebody.front();
}

void disseminator::schedule(const step_context& step) noexcept {
  run_timer_if(step.members.present() > 0 && has_news(), gossip_at_, step.now + slowed(step.settings.gossip_interval));
}

void disseminator::add_deadlines(earliest_deadline& first, const config& settings) const noexcept {
  for (const auto* timer : {&gossip_at_, &push_at_, &follow_up_at_}) first.add(*timer);
  // A broadcast may wait for room.
  if (own_recent_.size() >= own_events_at_a_time) {
    first.add(own_recent_.front() + settings.gossip_interval * asks_before_more);
  }
}

void disseminator::postpone(duration by) noexcept {
  for (auto* timer : {&gossip_at_, &push_at_, &follow_up_at_}) postpone_timer(*timer, by);
}

void disseminator::hash(detail::state_hash& into, time_point now) const {
  claims_.hash(into);
  events_.hash(into);
  into.add(own_unsent_.count).add(own_recent_.size()).add(slow_steps_).add(push_wanted_).add(events_first_);
  push_spacing_.hash(into, now);
  into.add(gossip_at_, now).add(push_at_, now).add(follow_up_at_, now);
}

}  // namespace artillery::membership
