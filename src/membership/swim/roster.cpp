#include "membership/swim/roster.hpp"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "artillery/error.hpp"
#include "base/assert.hpp"
#include "base/failure.hpp"
#include "membership/mutant.hpp"
#include "membership/retention.hpp"

namespace artillery::membership {
namespace {

/// Number of probe intervals for which a failure from an exchange is checked before it is accepted.
constexpr int verify_intervals = 2;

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

/// Ends the module with an error that blames the program's function, and not the library.
class accept_failure final : public detail::failure {
public:
  explicit accept_failure(const std::string& cause)
      : failure{make_error_code(errc::invalid_configuration)},
        text_{"the function `accept` has thrown an exception (" + cause + "). Let it return false instead"} {}
  [[nodiscard]] const char* what() const noexcept override { return text_.c_str(); }

private:
  std::string text_;
};

/// Claims about failed and left members are accepted without asking `config::accept`.
bool may_be_known(const claim& heard, const config& settings) try {
  if (!settings.accept || heard.facts == nullptr || heard.state >= member_state::failed) return true;
  return settings.accept({.id = heard.about,
                          .name = heard.facts->name,
                          .at = heard.facts->at,
                          .boot = heard.boot,
                          .incarnation = heard.incarnation,
                          .state = heard.state,
                          .tags = heard.facts->tags});
} catch (const std::exception& thrown) {
  throw accept_failure{thrown.what()};
} catch (...) {
  throw accept_failure{"of an unknown type"};
}

bool may_become(const member_row& row, const claim& heard, const config& settings) {
  if (!settings.accept || heard.facts == nullptr) return true;
  const bool as_before = row.present() && row.standing.boot == heard.boot && !says_other(*heard.facts, *row.facts);
  return as_before || may_be_known(heard, settings);
}

duration tombstone_time(const config& settings) noexcept {
  return mutant(mutation::no_tombstones) ? settings.gossip_interval : settings.tombstone;
}

std::optional<time_point> departure_of(const claim& heard, time_point now) noexcept {
  if (!heard.age) return std::nullopt;
  return mutant(mutation::ignores_ages) ? now : now - *heard.age;
}

bool is_long_gone(const member_row& row, const step_context& step) noexcept {
  return !row.present() && step.now - row.since >= long_absence(step.settings);
}

/// Moves the `kept` rows that are most likely beyond a partition to the front. Half of them are those that failed last.
/// The others had run longest, so that any number of short-lived members does not displace them.
void rank_buried(std::vector<member_row*>& failed, std::size_t kept) {
  std::ranges::sort(failed, std::greater{}, [](const member_row* row) { return std::pair{row->since, row->key}; });
  if (failed.size() <= kept || mutant(mutation::buries_newest_only)) return;
  std::ranges::sort(failed.begin() + static_cast<std::ptrdiff_t>(kept / 2), failed.end(), ran_longer);
}

}  // namespace

// ---- which claim wins ----

ruling roster::weigh(const claim& heard, claim_source how, const step_context& step) {
  member_row* row = members_.find(heard.about);
  if (row == nullptr) return weigh_unknown(heard, how, step);
  if (step.self.is_forged(heard, row->standing.boot)) {
    ++step.counted.refused_forged;
    return {};
  }
  standing next{heard.boot, heard.incarnation, heard.state};
  if (mutant(mutation::equal_incarnation_wins) && next.state == member_state::alive && !row->present() &&
      next.boot == row->standing.boot && next.incarnation == row->standing.incarnation) {
    ++next.incarnation;
  }
  if (mutant(mutation::earlier_life_wins) && next.boot < row->standing.boot) next.boot = row->standing.boot;
  if (mutant(mutation::leave_is_failure) && next.state == member_state::left) next.state = member_state::failed;
  const bool dead = next.state == member_state::failed;
  // A failure from an exchange is checked by a ping, since the member's own answer is more reliable than either view.
  // So two halves of a split merge without declaring each other's members failed.
  const bool verifies = how != claim_source::gossip && dead && row->present() && next.boot == row->standing.boot;
  if (verifies) next.state = member_state::suspect;
  if (next.state == member_state::suspect && next == row->standing) {
    if (mutant(mutation::renews_suspicions)) {
      suspicions_.end(row->key);
      begin_suspicion(*row, heard.accuser, false, step);
      return {};
    }
    return {suspicions_.confirm(row->key, heard.accuser) ? ruling::kind::confirm : ruling::kind::ignore, row};
  }
  if (next == row->standing && row->unverified && !row->present()) {
    date_departure(*row, std::min(row->since, departure_of(heard, step.now).value_or(row->since)), step);
  }
  if (next.state < member_state::failed && next.boot == row->standing.boot && row->buried) {
    const bool revives = next.state == member_state::alive || mutant(mutation::suspicion_revives);
    if (next <= row->standing || !revives) return {ruling::kind::contact, row};
  }
  if (next <= row->standing) return {};
  if (!may_become(*row, heard, step.settings)) {
    ++step.counted.refused_by_application;
    row->introduced = false;
    return {row->present() ? ruling::kind::expel : ruling::kind::ignore, row};
  }
  if (next.boot == row->standing.boot) return {verifies ? ruling::kind::verify : ruling::kind::update, row, next};
  if (row->present() && mutant(mutation::refuses_restarts)) return {};
  if (heard.state == member_state::suspect && heard.facts == nullptr) return {};  // its own claim will follow
  return {ruling::kind::restart, row};
}

bool roster::wants_tombstone(const claim& heard, claim_source how, const config& settings) const {
  const bool is_first_view = how == claim_source::introduction;
  // Members before version 4 send no ages, and may pass a tombstone among themselves forever.
  if (!heard.age) return !may_have_forgotten_ || mutant(mutation::relists_undated);
  if (*heard.age < settings.tombstone) return true;
  // A new member continues the search for members beyond a partition.
  return is_first_view && heard.state == member_state::failed && members_.size() < settings.members_max / 2;
}

ruling roster::weigh_unknown(const claim& heard, claim_source how, const step_context& step) const {
  // A claim that an unknown member failed is useless, unless it comes with facts, as in a whole view. Then it keeps
  // outdated claims of other members from adding the failed one.
  if (heard.facts == nullptr) return {};
  if (heard.state >= member_state::failed && !wants_tombstone(heard, how, step.settings)) return {};
  if (step.self.is_forged(heard, 0)) {
    ++step.counted.refused_forged;
    return {};
  }
  if (!may_be_known(heard, step.settings)) {
    ++step.counted.refused_by_application;
    return {};
  }
  if (members_.size() >= step.settings.members_max) {
    ++step.counted.dropped_over_limit;
    return {};
  }
  standing first{heard.boot, heard.incarnation, heard.state};
  // Another member at this node's own address must be gone, since this node listens there now.
  const bool displaced = heard.facts->at == step.self.address() && first.state < member_state::failed;
  if (displaced) first.state = member_state::failed;
  return {ruling::kind::insert, nullptr, first};
}

bool roster::admits(const claim& sender, const config& settings) const {
  return !settings.accept || (members_.find(sender.about) != nullptr && may_be_known(sender, settings));
}

// ---- changes ----

member_row& roster::insert(const claim& heard, const standing& first, const step_context& step) {
  ++revision_;
  member_row& row = members_.insert(heard.about, first, facts_of(heard, heard.facts), step.now);
  if (heard.state < member_state::failed) return row;
  row.unverified_since = step.now;
  row.unverified = !heard.age && !mutant(mutation::spreads_undated);
  date_departure(row, departure_of(heard, step.now).value_or(step.now), step);
  row.buried = step.now - row.since >= step.settings.tombstone;
  may_have_forgotten_ |= is_long_gone(row, step);
  return row;
}

void roster::date_departure(member_row& row, time_point since, const step_context& step) {
  row.since = row.unverified ? std::min(since, row.unverified_since) : since;
  if (reap_at_)
    reap_at_ = std::min(*reap_at_, std::max(step.now + duration{1}, row.since + tombstone_time(step.settings)));
}

void roster::restart(member_row& row, const claim& heard, const step_context& step) {
  members_.reach_at(row, {});
  row.path = {};
  row.other = {};
  row.streams = {};
  if (row.announced) {
    row.announced = false;
    member old = to_member(row);
    old.state = member_state::failed;
    step.out.deliver(failed{std::move(old)});
  }
  row.introduced = false;
  row.shares_address = false;
  row.shared_claims = 0;
  suspicions_.end(row.key);
  if (heard.facts != nullptr) members_.set_facts(row, facts_of(heard, heard.facts));
  members_.set_standing(row, {heard.boot, heard.incarnation, heard.state}, step.now);
  row.since = step.now;
  if (!row.present()) date_departure(row, departure_of(heard, step.now).value_or(step.now), step);
  ++revision_;
}

roster::transition roster::update(member_row& row, const standing& next, const claim& heard, const step_context& step) {
  const member_state before = row.standing.state;
  const bool was_gone = !row.present();
  suspicions_.end(row.key);
  if (next.state < member_state::failed && is_long_gone(row, step)) {
    row.last_absence = step.now - row.since;
    row.screened_until = step.now + safe_tombstone_min(step.settings);
  }
  const std::optional<time_point> buried_since = row.buried ? std::optional{row.since} : std::nullopt;
  members_.set_standing(row, next, step.now);
  if (!row.present()) {
    date_departure(row, departure_of(heard, step.now).value_or(buried_since.value_or(row.since)), step);
    row.buried = buried_since && step.now - row.since >= step.settings.tombstone;
  }
  const bool changed = heard.facts != nullptr && !was_gone && says_other(*heard.facts, *row.facts);
  const auto said = facts_of(heard, heard.facts == nullptr ? row.facts : heard.facts);
  if (said->at != row.facts->at) {
    row.path = {};
    row.streams = {};
  }
  if (said != row.facts) members_.set_facts(row, said);
  ++revision_;
  return {before, changed};
}

void roster::report_joined(member_row& row, const step_context& step) {
  row.announced = true;
  row.introduced = true;
  member added = to_member(row);
  added.state = member_state::alive;
  step.out.deliver(joined{added});
}

void roster::enter_state(member_row& row, transition change, short_name accuser, const step_context& step) {
  switch (row.standing.state) {
    case member_state::alive:
      if (change.before == member_state::suspect) step.out.deliver(recovered{to_member(row)});
      break;
    case member_state::suspect:
      begin_suspicion(row, accuser, false, step);
      if (change.before != member_state::suspect) step.out.deliver(suspected{to_member(row)});
      break;
    case member_state::failed:
      members_.reach_at(row, {});
      if (std::exchange(row.announced, false)) step.out.deliver(failed{to_member(row)});
      break;
    case member_state::left:
      if (std::exchange(row.announced, false)) step.out.deliver(left{to_member(row), row.facts->reason});
      break;
  }
  if (change.has_new_facts && row.present()) step.out.deliver(updated{to_member(row)});
}

// ---- suspicion ----

void roster::begin_suspicion(const member_row& row, short_name accuser, bool verifies, const step_context& step) {
  ++step.counted.suspicions;
  const std::size_t members = members_.present() + 1;
  suspicion s{.about = row.key, .started = step.now};
  s.accusers[0] = accuser;
  if (verifies) {
    s.least = s.most = step.settings.probe_interval * verify_intervals;
  } else {
    s.least = suspicion_timeout_min(step.settings.suspicion_mult, members, step.settings.probe_interval);
    s.most = s.least * step.settings.suspicion_max_mult;
    // Do not wait for confirmations if there are too few other members to send them (Lifeguard).
    const std::size_t others = members > 2 ? members - 2 : 0;
    const std::size_t needed = std::min<std::size_t>(confirmations_max, step.settings.suspicion_mult);
    s.needed = static_cast<std::uint8_t>(others < needed ? 0 : needed);
  }
  if (mutant(mutation::no_suspicion)) s.least = s.most = duration::zero();
  suspicions_.start(s);
}

void roster::shorten_suspicion(const member_row& row, short_name accuser, const step_context& step) {
  suspicions_.end(row.key);
  begin_suspicion(row, accuser, true, step);
}

member_row* roster::expired_suspect(time_point now) {
  if (mutant(mutation::endless_suspicion)) return nullptr;
  const suspicion* over = suspicions_.expired(now);
  if (over == nullptr) return nullptr;
  member_row* row = members_.find(over->about);
  ARTILLERY_INVARIANT(row != nullptr);
  return row;
}

// ---- outgoing claims ----

claim accusation_of(const member_row& row, member_state state, const local_member& self) {
  return {.about = row.key,
          .boot = row.standing.boot,
          .incarnation = row.standing.incarnation,
          .state = state,
          .accuser = self.name(),
          .facts = nullptr};
}

claim roster::claim_about(const member_row& row, const step_context& step) const {
  claim c = accusation_of(row, row.standing.state, step.self);
  if (!row.present() && !row.unverified) c.age = step.now - row.since;
  if (c.state == member_state::alive) c.facts = row.facts;
  if (c.state == member_state::left) c.reason = row.facts->reason;
  if (const suspicion* s = suspicions_.find(row.key)) c.accuser = s->accusers[s->had];
  return c;
}

std::optional<claim> roster::claim_to_spread(const node_id& id, const step_context& step) const {
  if (id == step.self.id()) return step.self.own_claim();
  const member_row* row = members_.find(id);
  if (row == nullptr) return std::nullopt;
  // The other claims have no facts, so members that do not know this one ignore them.
  const bool has_facts = row->standing.state == member_state::alive;
  if (row->unverified && has_facts && !mutant(mutation::spreads_unverified)) return std::nullopt;
  return claim_about(*row, step);
}

// ---- tombstones ----

void roster::schedule(const step_context& step) {
  if (members_.gone() == 0) return reap_at_.reset();
  if (reap_at_) return;
  time_point first = step.now + tombstone_time(step.settings);
  for (const member_row& row : members_) {
    const bool expires = !row.present() && (!row.buried || row.standing.state == member_state::left);
    if (expires) first = std::min(first, row.since + tombstone_time(step.settings));
  }
  reap_at_ = std::max(first, step.now + duration{1});
}

/// Some failed members are only buried. They may be on the other side of a split, and both sides must find
/// each other again, however long it lasts.
roster::reaped roster::reap(const step_context& step) {
  if (!has_expired(reap_at_, step.now)) return {};
  reap_at_.reset();
  reaped result;
  std::vector<member_row*> failed;
  for (member_row& row : members_) {
    if (row.present() || step.now - row.since < tombstone_time(step.settings)) continue;
    if (row.standing.state == member_state::left || mutant(mutation::no_tombstones)) {
      result.forgotten.push_back(row.key);
    } else {
      failed.push_back(&row);
    }
  }
  may_have_forgotten_ |= !failed.empty() || !result.forgotten.empty();
  // In a small table they leave room for other members.
  const std::size_t kept_max = std::min(buried_max, step.settings.members_max / 2);
  rank_buried(failed, kept_max);
  for (std::size_t i = 0; i < failed.size(); ++i) {
    if (i >= kept_max) {
      result.forgotten.push_back(failed[i]->key);
    } else if (!std::exchange(failed[i]->buried, true)) {
      result.buried.push_back(failed[i]->key);
      ++revision_;
    }
  }
  if (!result.forgotten.empty()) ++revision_;
  return result;
}

void roster::check_invariants(const node_id& self, const config& settings) const {
  std::size_t present = 0;
  std::uint32_t digest = 0;
  for (const member_row& row : members_) {
    ARTILLERY_INVARIANT(row.key != self && row.facts != nullptr);
    const bool suspected = suspicions_.find(row.key) != nullptr;
    ARTILLERY_INVARIANT(suspected == (row.standing.state == member_state::suspect));
    ARTILLERY_INVARIANT(row.announced == row.present());
    if (!row.present()) continue;
    ++present;
    ARTILLERY_INVARIANT(row.in_ring && members_.present_at(row.at()) != nullptr);
    digest ^= digest_of(row.name(), row.standing.boot, row.standing.incarnation);
  }
  ARTILLERY_INVARIANT(present == members_.present() && digest == members_.digest());
  ARTILLERY_INVARIANT(members_.size() <= settings.members_max);
}

void roster::hash(detail::state_hash& into, time_point now) const {
  members_.hash(into, now);
  suspicions_.hash(into, now);
  into.add(reap_at_, now).add(may_have_forgotten_);
}

}  // namespace artillery::membership
