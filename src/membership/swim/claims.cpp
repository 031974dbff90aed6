// How claims about members are weighed (SWIM, section 4.2), and how a node answers claims about itself.
#include <algorithm>

#include "base/assert.hpp"
#include "membership/core.hpp"
#include "membership/mutant.hpp"

namespace artillery::membership {
namespace {

/// Number of probe intervals for which a failure from an exchange is checked before it is accepted.
constexpr int look_into_intervals = 2;

/// Number of failed members that are kept after their tombstones have expired.
constexpr std::size_t buried_max = 256;

/// The member's facts, with the reason for leaving that the claim contains.
std::shared_ptr<const facts> facts_of(const claim& heard, std::shared_ptr<const facts> known) {
  if (heard.reason.empty() || known == nullptr) return known;
  auto last = std::make_shared<facts>(*known);
  last->reason = heard.reason;
  return last;
}

/// True if data that the application sees has changed.
bool says_other(const facts& now, const facts& before) {
  return now.tags != before.tags || now.name != before.name || now.at != before.at;
}

}  // namespace

bool core::is_forged(const claim& heard, std::uint64_t known_boot) const noexcept {
  if (mutant(mutation::believes_forgeries)) return false;
  const std::uint64_t known = std::max(known_boot, self_.boot);
  const bool far = heard.boot > known && heard.boot - known > boot_jump_max;
  return far || heard.boot == ~std::uint64_t{0} || heard.incarnation > incarnation_max;
}

/// Claims about failed and left members are accepted without asking `config::accept`.
bool core::may_be_known(const claim& heard) const {
  if (!config_.accept || heard.facts == nullptr || heard.state >= member_state::failed) return true;
  return config_.accept({.id = heard.about,
                         .name = heard.facts->name,
                         .at = heard.facts->at,
                         .boot = heard.boot,
                         .incarnation = heard.incarnation,
                         .state = heard.state,
                         .tags = heard.facts->tags});
}

bool core::may_become(const member_row& row, const claim& heard) const {
  if (!config_.accept || heard.facts == nullptr) return true;
  const bool as_before = row.present() && row.standing.boot == heard.boot && !says_other(*heard.facts, *row.facts);
  return as_before || may_be_known(heard);
}

/// Removes a member whose changed data `config::accept` rejects. The member still answers probes, so it must be
/// declared failed here.
void core::reject_member(member_row& row, time_point now, effects_type& out) {
  ++counters_.refused_by_application;
  row.introduced = false;
  if (row.present()) declare_failed(node_id{row.key}, now, out);
}

void core::apply(const claim& heard, path how, time_point now, effects_type& out) {
  if (heard.about == self_.id) return handle_claim_about_self(heard, now, out);
  member_row* row = members_.find(heard.about);
  if (row == nullptr) {
    // A claim that an unknown member failed is useless, unless it comes with facts, as in a whole view. Then it keeps
    // outdated claims of other members from adding the failed one.
    if (heard.facts != nullptr) meet(heard, how, now, out);
    return;
  }
  if (is_forged(heard, row->standing.boot)) {
    ++counters_.refused_forged;
    return;
  }
  standing next{heard.boot, heard.incarnation, heard.state};
  if (mutant(mutation::equal_incarnation_wins) && next.state == member_state::alive && !row->present() &&
      next.boot == row->standing.boot && next.incarnation == row->standing.incarnation) {
    ++next.incarnation;
  }
  if (mutant(mutation::earlier_life_wins) && next.boot < row->standing.boot) next.boot = row->standing.boot;
  if (mutant(mutation::leave_is_failure) && next.state == member_state::left) next.state = member_state::failed;
  const bool dead = next.state == member_state::failed;
  const bool look_into = how != path::gossip && dead && row->present() && next.boot == row->standing.boot;
  if (look_into) next.state = member_state::suspect;
  if (next.state == member_state::suspect && next == row->standing) {
    if (mutant(mutation::renews_suspicions)) {
      suspicions_.end(row->key);
      return begin_suspicion(*row, heard.accuser, false, now);
    }
    if (suspicions_.confirm(row->key, heard.accuser)) tell(row->key);
    return;
  }
  if (next <= row->standing) return;
  if (!may_become(*row, heard)) return reject_member(*row, now, out);
  if (next.boot != row->standing.boot && row->present() && mutant(mutation::refuses_restarts)) return;
  if (next.boot != row->standing.boot) return restart_of(*row, heard, now, out);
  change(*row, next, heard, now, out);
  if (look_into) {
    // Ping the member at once, since its own answer is more reliable than either view. So two halves of a split merge
    // without declaring each other's members failed.
    suspicions_.end(row->key);
    begin_suspicion(*row, heard.accuser, true, now);
    check_on(*row, out);
  }
}

/// Handles a claim about an unknown member.
void core::meet(const claim& heard, path how, time_point now, effects_type& out) {
  if (is_forged(heard, 0)) {
    ++counters_.refused_forged;
    return;
  }
  if (!may_be_known(heard)) {
    ++counters_.refused_by_application;
    return;
  }
  if (members_.size() >= config_.members_max) {
    ++counters_.dropped_over_limit;
    return;
  }
  const member_row* before = members_.present_at(heard.facts->at);
  const node_id replaced = before == nullptr ? node_id{} : before->key;
  standing first{heard.boot, heard.incarnation, heard.state};
  // Another member at this node's own address must be gone, since this node listens there now.
  const bool displaced = heard.facts->at == facts_->at && first.state < member_state::failed;
  if (displaced) first.state = member_state::failed;
  const bool due = counts_from_facts(1);
  member_row& row = members_.insert(heard.about, first, facts_of(heard, heard.facts), now);
  row.due = due;
  user_events_.begin_life(row.key, heard.boot, heard.facts->events_sent);
  ++revision_;
  if (displaced) tell(row.key);
  if (!row.present()) return;  // a tombstone: not reported to the application
  announce_joined(row, out);
  if (row.standing.state == member_state::suspect) {
    begin_suspicion(row, heard.accuser, false, now);
    out.deliver(suspected{to_member(row)});
  }
  // A new member does not pass on its first view. In a large cluster that would take minutes, and all members know it.
  if (how != path::introduction) tell(row.key);
  // Only one process listens at an address. Ping the previous owner by its tag: if the new member answers instead, the
  // previous owner is gone.
  if (replaced.is_none()) return;
  if (const member_row* old = members_.find(replaced)) check_on(*old, out);
}

void core::announce_joined(member_row& row, effects_type& out) {
  row.announced = true;
  row.introduced = true;
  row.sent_before = user_events_.sent();
  ring_.add(row, random_);
  member told = to_member(row);
  told.state = member_state::alive;
  out.deliver(joined{told});
  if (told.name == facts_->name) tell_conflict(self(), told, out);
  if (const member_row* namesake = members_.namesake_of(row)) tell_conflict(to_member(*namesake), told, out);
}

void core::tell_conflict(member one, member other, effects_type& out) {
  ++counters_.conflicts;
  if (other.boot < one.boot) std::swap(one, other);
  out.deliver(conflict{std::move(one), std::move(other)});
}

/// Handles a claim about a later process under the same id.
void core::restart_of(member_row& row, const claim& heard, time_point now, effects_type& out) {
  if (heard.state == member_state::suspect && heard.facts == nullptr) return;  // its own claim will follow
  // The earlier process may still run at another address.
  const bool elsewhere = row.present() && heard.facts != nullptr && heard.facts->at != row.facts->at;
  if (elsewhere) look_for_twin(node_id{row.key}, row.standing.boot, row.at(), out);
  members_.reach_at(row, {});
  row.path = {};
  row.other = {};
  row.streams = {};
  end_events_of(row, now, out);
  if (row.announced) {
    row.announced = false;
    member old = to_member(row);
    old.state = member_state::failed;
    out.deliver(failed{std::move(old)});
  }
  row.introduced = false;
  row.shares_address = false;
  row.shared_claims = 0;
  row.due = counts_from_facts(2);  // one of these may be the member itself
  suspicions_.end(row.key);
  if (heard.facts != nullptr) members_.set_facts(row, facts_of(heard, heard.facts));
  members_.set_standing(row, {heard.boot, heard.incarnation, heard.state}, now);
  row.since = now;
  user_events_.begin_life(row.key, heard.boot, heard.facts == nullptr ? 0 : heard.facts->events_sent);
  ++revision_;
  tell(row.key);
  if (!row.present()) return;
  announce_joined(row, out);
  if (row.standing.state == member_state::suspect) {
    begin_suspicion(row, heard.accuser, false, now);
    out.deliver(suspected{to_member(row)});
  }
}

/// Delivers the held events of a process that was restarted, and reports the missing ones. They are not fetched any
/// more, since they would arrive after events of the next process.
void core::end_events_of(const member_row& row, time_point now, effects_type& out) {
  if (!row.introduced) return ended_.remove(row.key, row.standing.boot);
  std::vector<event> events;
  user_events_.end_life(row.key, events);
  hand_on(events, now, out);
  ended_.add(row.key, row.standing.boot, user_events_.base_of(row.key));
}

/// Applies a newer claim about the known process of a member.
void core::change(member_row& row, const standing& next, const claim& heard, time_point now, effects_type& out) {
  const member_state before = row.standing.state;
  const bool was_gone = !row.present();
  suspicions_.end(row.key);
  members_.set_standing(row, next, now);
  const bool changed = heard.facts != nullptr && !was_gone && says_other(*heard.facts, *row.facts);
  const auto said = facts_of(heard, heard.facts == nullptr ? row.facts : heard.facts);
  if (said->at != row.facts->at) {
    row.path = {};
    row.streams = {};
  }
  if (said != row.facts) members_.set_facts(row, said);
  ++revision_;
  tell(row.key);
  // Failures come in large numbers when the network splits. Without events in the cluster they cause no questions.
  const bool has_ended = next.state == member_state::left || (!row.present() && user_events_.is_in_use());
  if (has_ended && row.introduced) ended_.add(row.key, next.boot, user_events_.base_of(row.key));
  if (row.present() && was_gone) {
    ended_.remove(row.key, next.boot);
    announce_joined(row, out);
    // The network was split, or one of the two was away. One exchange repairs the rest of both views.
    if (phase_ == phase::running && now >= heal_allowed_at_) {
      heal_allowed_at_ = now + config_.probe_interval;
      open_stream(stream_purpose::exchange, row.at(), now, out);
    }
  }
  switch (next.state) {
    case member_state::alive:
      if (before != member_state::alive) note_refutation(row);
      if (before == member_state::suspect) out.deliver(recovered{to_member(row)});
      break;
    case member_state::suspect:
      begin_suspicion(row, heard.accuser, false, now);
      if (before != member_state::suspect) out.deliver(suspected{to_member(row)});
      break;
    case member_state::failed:
      members_.reach_at(row, {});
      if (members_.present() == 0) keep_failures_quiet();
      if (std::exchange(row.announced, false)) out.deliver(failed{to_member(row)});
      break;
    case member_state::left:
      if (std::exchange(row.announced, false)) out.deliver(left{to_member(row), row.facts->reason});
      break;
  }
  if (changed && row.present()) out.deliver(updated{to_member(row)});
  if (next.state == member_state::alive) watch_for_shared_address(row, out);
}

/// A node that reaches no member any more was probably cut off itself. When it is back, others must not receive its
/// reports of failures as news. A push-pull still compares the views, and there failures are checked first.
void core::keep_failures_quiet() {
  for (const member_row* gone : members_.gone_rows()) {
    if (gone->standing.state == member_state::failed) claims_.remove(gone->key);
  }
}

void core::begin_suspicion(const member_row& row, short_name accuser, bool look_into, time_point now) {
  ++counters_.suspicions;
  const std::size_t members = members_.present() + 1;
  suspicion s{.about = row.key, .started = now};
  s.accusers[0] = accuser;
  if (look_into) {
    s.least = s.most = config_.probe_interval * look_into_intervals;
  } else {
    s.least = suspicion_timeout_min(config_.suspicion_mult, members, config_.probe_interval);
    s.most = s.least * config_.suspicion_max_mult;
    // Do not wait for confirmations if there are too few other members to send them (Lifeguard).
    const std::size_t others = members > 2 ? members - 2 : 0;
    const std::size_t needed = std::min<std::size_t>(confirmations_max, config_.suspicion_mult);
    s.needed = static_cast<std::uint8_t>(others < needed ? 0 : needed);
  }
  if (mutant(mutation::no_suspicion)) s.least = s.most = duration::zero();
  suspicions_.start(s);
}

/// Suspects a member because neither this node nor its helpers got an answer from it.
void core::suspect(const node_id& id, time_point now, effects_type& out) {
  const member_row* row = members_.find(id);
  if (row == nullptr || !row->present()) return;
  if (row->standing.state == member_state::alive) tell_group_of(id);
  apply({.about = id,
         .boot = row->standing.boot,
         .incarnation = row->standing.incarnation,
         .state = member_state::suspect,
         .accuser = shorten(self_.id),
         .facts = nullptr},
        path::gossip, now, out);
}

void core::declare_failed(const node_id& id, time_point now, effects_type& out) {
  member_row* row = members_.find(id);
  ARTILLERY_INVARIANT(row != nullptr && row->present());
  ++counters_.failures_declared;
  tell_group_of(id);
  claim verdict{.about = id,
                .boot = row->standing.boot,
                .incarnation = row->standing.incarnation,
                .state = member_state::failed,
                .accuser = shorten(self_.id),
                .facts = nullptr};
  change(*row, {verdict.boot, verdict.incarnation, verdict.state}, verdict, now, out);
}

/// Handles a claim about this node, which may be wrong or newer than this node's own claim. A claim that would overrule
/// the own one is answered with a higher one.
void core::handle_claim_about_self(const claim& heard, time_point now, effects_type& out) {
  if (heard.boot < self_.boot) return;  // about an earlier process
  if (is_forged(heard, self_.boot)) {
    ++counters_.refused_forged;
    return;
  }
  if (heard.boot > self_.boot) {
    // Another process was started later under the same id, or the claim is outdated or forged.
    ++counters_.id_conflicts;
    if (phase_ != phase::running) return;
    const bool is_alive = heard.state < member_state::failed;
    if (is_alive && heard.facts != nullptr && heard.facts->at != facts_->at) return hear_rival(heard, now, out);
    if (is_alive && rival_ && rival_->boot >= heard.boot) return;
    // Answer at most once per probe interval, so that others cannot cause claims without pause.
    if (now < conflict_allowed_at_) return;
    conflict_allowed_at_ = now + config_.probe_interval;
    return overrule_process(heard.boot, heard.incarnation);
  }
  const bool overrules =
      heard.incarnation > incarnation_ || (heard.incarnation == incarnation_ && heard.state != member_state::alive);
  if (!overrules) return;
  if (phase_ == phase::leaving && heard.incarnation == incarnation_) return;  // `left` wins at the same incarnation
  if (mutant(mutation::no_refutation)) return;
  ++counters_.refutations;
  awareness_.worse();
  own_address_.doubt(now);
  overrule(heard.incarnation);
}

/// Publishes this node's own claim again, above `incarnation`.
void core::overrule(std::uint64_t incarnation) {
  if (incarnation >= incarnation_max) return begin_next_life(self_.boot + 1, 0);
  incarnation_ = mutant(mutation::weak_refutation) ? incarnation : incarnation + 1;
  renew_facts(user_events_.sent());
}

/// Continues as a later process would: other members start anew with this node's incarnations and events.
void core::begin_next_life(std::uint64_t boot, std::uint64_t incarnation) {
  self_.boot = boot;
  incarnation_ = incarnation;
  user_events_.restamp(boot);
  messages_.give_up_spoken();
  // Receivers could not recognise a repeated one.
  for (open_query& q : queries_.open_ones()) q.say_at.reset();
  renew_facts(user_events_.sent());
}

void core::renew_facts(std::uint64_t events_sent) {
  auto next = std::make_shared<facts>(*facts_);
  next->events_sent = events_sent;
  facts_ = std::move(next);
  ++revision_;
  tell(self_.id);
  tell_group_of(self_.id);
}

void core::tell(const node_id& about) {
  claims_.push(about);
  push_wanted_ = true;
}

claim core::own_claim() const {
  return {.about = self_.id,
          .boot = self_.boot,
          .incarnation = incarnation_,
          .state = own_standing().state,
          .accuser = {},
          .facts = facts_,
          .reason = facts_->reason};
}

claim core::claim_about(const member_row& row) const {
  claim c{.about = row.key,
          .boot = row.standing.boot,
          .incarnation = row.standing.incarnation,
          .state = row.standing.state,
          .accuser = shorten(self_.id),
          .facts = row.standing.state == member_state::alive ? row.facts : nullptr,
          .reason = row.standing.state == member_state::left ? row.facts->reason : std::string{}};
  if (const suspicion* s = suspicions_.find(row.key)) c.accuser = s->accusers[s->had];
  return c;
}

std::optional<claim> core::claim_about(const node_id& id) const {
  if (id == self_.id) return own_claim();
  const member_row* row = members_.find(id);
  if (row == nullptr) return std::nullopt;
  return claim_about(*row);
}

duration core::tombstone() const noexcept {
  return mutant(mutation::no_tombstones) ? config_.gossip_interval : config_.tombstone;
}

/// Returns when the next tombstone may expire.
time_point core::next_expiry(time_point now) const {
  time_point first = now + tombstone();
  for (const member_row& row : members_) {
    const bool expires = !row.present() && (!row.buried || row.standing.state == member_state::left);
    if (expires) first = std::min(first, row.since + tombstone());
  }
  return first;
}

/// Forgets left and failed members whose tombstones have expired. The failed ones that failed last are kept, but no
/// longer passed on. They may be on the other side of a split, and both sides must find each other again, however long
/// it lasts.
void core::reap(time_point now) {
  reap_at_.reset();
  std::vector<node_id> forgotten;
  std::vector<member_row*> failed;
  for (member_row& row : members_) {
    if (row.present() || now - row.since < tombstone()) continue;
    if (row.standing.state == member_state::left || mutant(mutation::no_tombstones)) {
      forgotten.push_back(row.key);
    } else {
      failed.push_back(&row);
    }
  }
  std::sort(failed.begin(), failed.end(), [](const auto* a, const auto* b) { return a->since > b->since; });
  // In a small table they leave room for other members.
  const std::size_t kept_max = std::min(buried_max, config_.members_max / 2);
  for (std::size_t i = 0; i < failed.size(); ++i) {
    if (i >= kept_max) {
      forgotten.push_back(failed[i]->key);
    } else if (!std::exchange(failed[i]->buried, true)) {
      stop_gossip_about(failed[i]->key);
      ++revision_;
    }
  }
  for (const node_id& id : forgotten) {
    stop_gossip_about(id);
    user_events_.forget(id);
    ended_.forget(id);
    messages_.forget(id);
    members_.erase(id);
  }
  if (!forgotten.empty()) ++revision_;
}

/// Stops gossip about a member and probes of it. The record of its events and messages is kept as long as its row: if
/// it comes back, they must not be delivered again.
void core::stop_gossip_about(const node_id& id) {
  claims_.remove(id);
  ring_.remove(*members_.find(id));
}

}  // namespace artillery::membership
