#include "membership/swim/list_verifier.hpp"

#include <algorithm>

#include "membership/mutant.hpp"
#include "membership/retention.hpp"

namespace artillery::membership {
namespace {

/// Number of pings for an unverified member, one in each probe interval.
constexpr std::uint8_t verifying_pings = 3;

/// Most members that are pinged in one probe interval.
constexpr std::size_t verified_at_a_time = 32;

/// Number of checks that stay free for other pings, such as those to twins and failed members.
constexpr std::size_t reserved_checks = 16;

/// True if this node has counted the sender as failed for about as long as the sender has counted this node. This
/// node's clock then ran. An isolated sender detects failures later than the rest of the cluster.
bool is_mutual_absence(duration away, const claim_sender& sender, const config& settings) noexcept {
  return sender.absence >= long_absence(settings) && away <= sender.absence + long_absence(settings) &&
         sender.absence <= away + safe_tombstone_min(settings);
}

}  // namespace

void list_verifier::start(const step_context& step) {
  unlisted_.start(step.now, long_absence(step.settings));
}

bool list_verifier::on_pause(duration length, member_table& members, const step_context& step) {
  if (length < long_absence(step.settings) || mutant(mutation::trusts_list_after_pause)) return false;
  woke_at_ = step.now;
  pause_length_ = length;
  mark_all(true, members, step);
  return step.self.is_running();
}

void list_verifier::on_claim(const claim& heard, const claim_sender& sender, bool may_be_cut_off, member_table& members,
                             const step_context& step) {
  if (heard.about != step.self.id() || heard.boot != step.self.boot() || heard.state < member_state::failed) return;
  const duration long_time = long_absence(step.settings);
  unlisted_.start(step.now, long_time);
  // The age of `left` counts from the call of `forget`, not from the failure.
  const bool has_age = heard.state == member_state::failed && heard.age;
  const duration away = heard.age.value_or(duration::zero());
  if ((has_age && away < long_time) || mutant(mutation::trusts_old_failure)) return;
  const bool kept_contact = !may_be_cut_off && members.present() > 1;
  const bool was_sender_away = kept_contact && has_age && is_mutual_absence(away, sender, step.settings);
  if (was_sender_away && !mutant(mutation::trusts_isolated_accuser)) return;
  if (sender.absence >= long_time && mutant(mutation::ignores_absent_accusers)) return;
  if (!accused_.try_start(step.now, long_time)) return;
  const duration margin = safe_tombstone_min(step.settings);  // two members do not miss each other at the same time
  const duration measured = sender.absence + (step.now < woke_at_ + margin ? pause_length_ : duration::zero());
  mark_all(measured > duration::zero() && has_age && away <= measured + margin, members, step);
}

void list_verifier::on_summary(const view_summary& m, member_table& members, const step_context& step) {
  const short_name self = step.self.name();
  if (m.step == repair_step::claims || self.value < m.first || self.value > m.last) return;
  if (std::ranges::find(m.entries, self, &view_entry::name) == m.entries.end()) on_unlisted(members, step);
}

void list_verifier::on_unlisted(member_table& members, const step_context& step) {
  if (mutant(mutation::trusts_when_forgotten)) return;
  if (unlisted_.try_start(step.now, long_absence(step.settings))) mark_all(false, members, step);
}

/// If the clock has not run, the ages of departed members are too low.
void list_verifier::mark_all(bool has_clock_run, member_table& members, const step_context& step) {
  if (!mutant(mutation::trusts_other_sleepers)) returned_.start(step.now, safe_tombstone_min(step.settings));
  const bool keeps_ages = has_clock_run || mutant(mutation::trusts_stopped_clock);
  for (member_row& row : members) {
    if (row.present() || (!keeps_ages && !row.buried)) mark(row, step.now, step.now);
  }
}

void list_verifier::mark(member_row& row, time_point now, time_point ping_at) {
  if (!row.unverified) row.unverified_since = now;
  row.unverified = true;
  if (!row.present()) return;
  row.pings_left = verifying_pings;
  ping_at_ = ping_at;
}

void list_verifier::on_added(member_row& row, const step_context& step) {
  on_changed(row, step);
  if (!row.present() && !row.buried && has_just_returned(step.now)) mark(row, step.now, step.now);
}

/// Messages that arrive just after a pause may have waited in the socket since it began.
void list_verifier::on_changed(member_row& row, const step_context& step) {
  const bool may_be_old = pause_length_ > duration::zero() && step.now < woke_at_ + step.settings.probe_interval;
  if (may_be_old && !mutant(mutation::trusts_queued_claims)) {
    mark(row, step.now, ping_at_.value_or(step.now + step.settings.gossip_interval));
  } else if (row.standing.state == member_state::alive) {
    row.unverified = false;
  }
}

void list_verifier::on_ack(member_row* row, std::uint32_t addressee) noexcept {
  if (row == nullptr || !row->present() || row->tag() != addressee || mutant(mutation::never_verifies)) return;
  row->unverified = false;
}

std::vector<const member_row*> list_verifier::expire(member_table& members, std::size_t free_checks,
                                                     const step_context& step) {
  if (!has_expired(ping_at_, step.now)) return {};
  ping_at_.reset();
  std::vector<const member_row*> due;
  if (!step.self.is_running()) return due;
  std::vector<member_row*> waiting;
  for (member_row& row : members) {
    if (row.present() && row.unverified && row.pings_left > 0) waiting.push_back(&row);
  }
  std::ranges::sort(waiting, {}, [](const member_row* row) { return std::pair{-row->pings_left, row->key}; });
  if (!waiting.empty()) ping_at_ = step.now + step.settings.probe_interval;
  const std::size_t reserved = mutant(mutation::verifies_in_all_slots) ? 0 : std::min(free_checks, reserved_checks);
  waiting.resize(std::min({waiting.size(), verified_at_a_time, free_checks - reserved}));
  for (member_row* row : waiting) {
    if (--row->pings_left == 0) may_have_silent_ = true;
    due.push_back(row);
  }
  return due;
}

const member_row* list_verifier::next_silent(const member_table& members) noexcept {
  if (!may_have_silent_) return nullptr;
  may_have_silent_ = false;
  for (const member_row& row : members) {
    may_have_silent_ |= row.is_silent();
    if (row.is_silent() && row.standing.state == member_state::alive) return &row;
  }
  return nullptr;
}

void list_verifier::hash(detail::state_hash& into, time_point now) const {
  into.add(ping_at_, now).add(pause_length_);
  if (pause_length_ > duration::zero()) into.add(woke_at_, now);
  returned_.hash(into, now);
  accused_.hash(into, now);
  unlisted_.hash(into, now);
}

}  // namespace artillery::membership
