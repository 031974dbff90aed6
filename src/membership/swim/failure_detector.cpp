#include "membership/swim/failure_detector.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "membership/mutant.hpp"

namespace artillery::membership {
namespace {

/// A helper sends a nack after this share of the time that the request says is left, so that it arrives in time.
constexpr int nack_at_percent = 80;

/// The address at which a probe also tries the member; not set: none. If another address than the published one is in
/// use, the published one may answer again.
endpoint elsewhere_of(const member_row& row) noexcept {
  const endpoint& heard_from = row.other.heard_from();
  const bool is_news = !heard_from.is_none() && heard_from != row.reached_at;
  if (!row.reached_at.is_none() && !is_news) return row.facts->at;
  return row.other.is_needed() ? heard_from : endpoint{};
}

/// Records an unanswered probe. Returns its target, unless that is gone or has shown a sign of life meanwhile.
member_row* missed_target(const probe& what, member_table& members) {
  member_row* row = members.find(what.target);
  if (row == nullptr || row->tag() != what.addressee || row->standing.incarnation != what.incarnation) return nullptr;
  row->other.miss();
  return row->present() ? row : nullptr;
}

}  // namespace

// ---- the probe ----

const member_row* failure_detector::start_probe(member_table& members, const step_context& step,
                                                const member_row* preferred) {
  const duration interval = awareness_.scale(step.settings.probe_interval);
  probe_at_ = step.now + interval;
  // Answers that took a whole interval are no longer expected. Those of a twin are not repeated, so they get more time.
  std::erase_if(checks_, [](check& c) { return c.twin == 0 || std::exchange(c.is_old, true); });
  const member_row* target = preferred != nullptr ? preferred : ring_.next(members, step.random);
  if (target == nullptr) return nullptr;
  ++step.counted.probes;
  // With poor local health the timeout is longer, but the helpers always get a quarter of the interval.
  const duration patience = target->round_trip.patience(step.settings.probe_timeout);
  const duration timeout = std::min(awareness_.scale(patience), interval - interval / 4);
  probe_ = probe{.sequence = ++last_sequence_,
                 .target = target->key,
                 .addressee = target->tag(),
                 .incarnation = target->standing.incarnation,
                 .at = target->at(),
                 .elsewhere = elsewhere_of(*target),
                 .sent_at = step.now,
                 .timeout_at = step.now + timeout,
                 .given_up_at = {},
                 .helpers = {},
                 .silent_helpers = {}};
  return target;
}

std::optional<ping_request> failure_detector::ask_helpers(const step_context& step) {
  if (!probe_ || probe_->answered || probe_->asked || probe_->timeout_at > step.now) return {};
  probe_->asked = true;
  ++step.counted.probes_indirect;
  const member_row* target = step.members.find(probe_->target);
  if (target == nullptr || !probe_at_) return {};
  for (const member_row* helper : step.members.draw_alive(step.settings.indirect_probes, target->key, step.random)) {
    probe_->helpers.push_back(helper->at());
  }
  probe_->silent_helpers = probe_->helpers;
  const duration left = std::max(*probe_at_ - step.now, duration::zero());
  return ping_request{
      .sequence = probe_->sequence,
      .target = target->name(),
      .addressee = probe_->addressee,
      .left_ms = static_cast<std::uint32_t>(std::chrono::duration_cast<std::chrono::milliseconds>(left).count())};
}

void failure_detector::on_refusal(const endpoint& by, time_point now) {
  if (!probe_ || probe_->answered || !probe_->asked || probe_->at != by) return;
  probe_->given_up_at = now + 2 * (probe_->timeout_at - probe_->sent_at);
}

member_row* failure_detector::expire_refused(member_table& members, time_point now) {
  if (!probe_ || probe_->answered || !has_expired(probe_->given_up_at, now)) return nullptr;
  probe_->given_up_at.reset();
  return missed_target(*probe_, members);
}

member_row* failure_detector::end_probe(member_table& members, const step_context& step) {
  if (!probe_) return nullptr;
  const probe ended = *std::exchange(probe_, std::nullopt);
  if (ended.answered) return nullptr;
  ++step.counted.probes_unanswered;
  awareness_.worse(ended.health_penalty());
  return missed_target(ended, members);
}

// ---- relays ----

std::optional<std::uint32_t> failure_detector::add_relay(const connection& asker, const ping_request& m,
                                                         const member_row* target, const step_context& step) {
  const bool full = relays_.size() >= relays_max && !mutant(mutation::unbounded_relays);
  if (target == nullptr || full) {
    ++step.counted.dropped_over_limit;
    return {};
  }
  const duration left =
      std::min<duration>(std::chrono::milliseconds{m.left_ms}, awareness_.scale(step.settings.probe_interval));
  relays_.push_back({.sequence = ++last_sequence_,
                     .target = target->at(),
                     .asker = asker,
                     .asker_sequence = m.sequence,
                     .nack_at = step.now + left * nack_at_percent / 100,
                     .ends_at = step.now + left});
  return last_sequence_;
}

void failure_detector::expire_relays(datagram_channel& datagrams, const step_context& step) {
  for (relay& r : relays_) {
    if (r.nacked || r.nack_at > step.now) continue;
    r.nacked = true;
    datagrams.send(r.asker, nack{r.asker_sequence}, step);
  }
  std::erase_if(relays_, [&](const relay& r) { return r.nacked && r.ends_at <= step.now; });
}

// ---- checks ----

std::optional<std::uint32_t> failure_detector::add_check(check what, counters& counted) {
  if (checks_.size() >= checks_max) {
    ++counted.dropped_over_limit;
    return {};
  }
  what.sequence = ++last_sequence_;
  checks_.push_back(what);
  return what.sequence;
}

std::uint32_t failure_detector::add_farewell(const member_row& to, counters& counted) {
  if (checks_.size() >= checks_max) checks_.erase(checks_.begin());
  check what = member_check(to);
  what.farewell = true;
  return *add_check(what, counted);
}

void failure_detector::cancel_twin_checks(const node_id& id, std::uint64_t boot) {
  std::erase_if(checks_, [&](const check& c) { return c.target == id && c.twin == boot; });
}

// ---- answers ----

std::variant<std::monostate, relay, check, failure_detector::probe_success> failure_detector::on_ack(
    const endpoint& from, const ack& m, member_table& members) {
  if (mutant(mutation::any_ack_counts) && probe_) probe_->answered = true;
  const auto asked_for = std::find_if(relays_.begin(), relays_.end(),
                                      [&](const relay& r) { return r.sequence == m.sequence && r.target == from; });
  if (asked_for != relays_.end()) {
    const relay answered = *asked_for;
    relays_.erase(asked_for);
    return answered;
  }
  const auto checked = std::find_if(checks_.begin(), checks_.end(),
                                    [&](const check& c) { return c.sequence == m.sequence && c.at == from; });
  if (checked != checks_.end()) {
    const check answered = *checked;
    if (answered.twin != 0 || !mutant(mutation::keeps_answered_checks)) checks_.erase(checked);
    return answered;
  }
  if (!probe_ || probe_->answered || probe_->sequence != m.sequence) return {};
  const bool direct = probe_->is_direct(from);
  const bool helped = std::find(probe_->helpers.begin(), probe_->helpers.end(), from) != probe_->helpers.end();
  if (!direct && !helped) return {};
  probe_->answered = true;
  if (!probe_->asked) awareness_.better();
  member_row* row = members.find(probe_->target);
  if (!direct && row != nullptr) row->other.answers_through_others();
  return probe_success{.target = probe_->target, .is_detour = !probe_->timed};
}

member_row* failure_detector::acking_target(const endpoint& from, const ack& m, member_table& members) const {
  if (!probe_ || probe_->sequence != m.sequence || !probe_->is_direct(from)) return nullptr;
  member_row* row = members.find(probe_->target);
  return row != nullptr && row->present() && row->tag() == probe_->addressee ? row : nullptr;
}

const member_row* failure_detector::measure_round_trip(const endpoint& from, const ack& m, member_table& members,
                                                       time_point now) {
  if (!probe_ || probe_->timed || probe_->sequence != m.sequence || !probe_->is_direct(from)) return nullptr;
  probe_->timed = true;
  member_row* row = members.find(probe_->target);
  if (row == nullptr || row->tag() != probe_->addressee) return nullptr;
  row->round_trip.measure(now - probe_->sent_at);
  ++round_trips_;
  return row;
}

void failure_detector::on_nack(const endpoint& from, const nack& m) {
  if (!probe_ || probe_->sequence != m.sequence) return;
  std::vector<endpoint>& silent = probe_->silent_helpers;
  const bool is_repeated = std::erase(silent, from) == 0;
  if (mutant(mutation::nacks_counted_twice) && is_repeated && !silent.empty()) silent.pop_back();
}

member_row* failure_detector::on_stranger(const endpoint& from, const stranger& m, member_table& members) {
  node_id gone;
  std::uint32_t addressee = 0;
  if (probe_ && probe_->sequence == m.sequence && probe_->at == from) {
    gone = probe_->target;
    addressee = probe_->addressee;
    probe_->answered = true;  // another process answered; there is nothing to suspect
  }
  for (const check& c : checks_) {
    if (c.sequence != m.sequence || c.at != from) continue;
    gone = c.target;
    addressee = c.addressee;
  }
  member_row* row = gone.is_none() ? nullptr : members.find(gone);
  // If a later process of the same member answered, its claim was applied from this message. Its tag then differs.
  if (row == nullptr || !row->present() || row->tag() != addressee) return nullptr;
  if (from == row->facts->at) return row;
  members.reach_at(*row, {});
  return nullptr;
}

// ---- time ----

void failure_detector::on_pause(duration length) noexcept {
  awareness_.worse();
  probe_.reset();
  postpone_timer(probe_at_, length);
  for (relay& r : relays_) {
    r.nack_at += length;
    r.ends_at += length;
  }
}

void failure_detector::schedule(const step_context& step) {
  const bool has_targets = step.members.present() > 0;
  if (!step.self.is_running() || (!has_targets && !probe_)) return probe_at_.reset();
  const duration interval = step.settings.probe_interval;
  if (!probe_at_) probe_at_ = step.now + (has_targets ? random_offset(interval, step.random) : interval);
}

void failure_detector::add_deadlines(earliest_deadline& first) const noexcept {
  first.add(probe_at_);
  if (probe_ && !probe_->asked && !probe_->answered) first.add(probe_->timeout_at);
  if (probe_ && !probe_->answered) first.add(probe_->given_up_at);
  for (const relay& r : relays_) first.add(r.nacked ? r.ends_at : r.nack_at);
}

void failure_detector::check_invariants() const {
  ARTILLERY_INVARIANT(relays_.size() <= relays_max && checks_.size() <= checks_max);
}

void failure_detector::hash(detail::state_hash& into, time_point now) const {
  ring_.hash(into);
  into.add(awareness_.score()).add(last_sequence_).add(probe_at_, now).add(probe_.has_value());
  if (probe_) probe_->hash(into, now);
  into.add(checks_.size()).add(relays_.size());
  for (const check& c : checks_) {
    into.add(c.sequence).add(c.target).add(c.addressee).add(c.at);
    into.add(c.farewell).add(c.twin).add(c.is_old).add(c.twin_at);
  }
  for (const relay& r : relays_) {
    into.add(r.sequence).add(r.target).add(r.asker.peer).add(r.asker_sequence).add(r.nack_at, now).add(r.ends_at, now);
    into.add(r.nacked);
  }
}

}  // namespace artillery::membership
