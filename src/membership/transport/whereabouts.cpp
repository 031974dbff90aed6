// What a node notices about itself: pauses of its process, a new address, and the address that other members see.
#include "membership/core.hpp"

namespace artillery::membership {
namespace {

/// Number of probe intervals for which a corrected address is kept at least.
constexpr int address_hold_intervals = 8;
/// Number of new claims after which a member at another one's address counts as running.
constexpr std::uint8_t shared_claims_max = 3;
/// Number of pairs that wait to be logged.
constexpr std::size_t shared_addresses_max = 16;

}  // namespace

/// Handles a pause of this process. After a pause as long as a suspicion, other members may have declared this node
/// failed, and it may have missed failures. So views are compared at once.
void core::come_back(duration away, time_point now, effects_type& out) {
  if (away < config_.probe_interval) return;
  out.deliver(paused{away});
  if (away < suspicion_timeout_min(config_.suspicion_mult, members_.present() + 1, config_.probe_interval)) return;
  if (push_pull_at_) push_pull_at_ = now;
  retry_seeds(now);
}

void core::retry_seeds(time_point now) {
  for (seed& s : seeds_) {
    s.wait = config_.seed_retry;
    s.next_try = now;
  }
}

// ---- the published address ----

std::error_code core::move_to(const endpoint& at, time_point now, effects_type& out) {
  if (at.is_none()) return errc::invalid_argument;
  if (phase_ == phase::idle) return errc::not_running;
  if (phase_ != phase::running) return errc::has_left;
  own_address_ = {};
  ++address_news_;
  if (at == facts_->at) return {};
  publish_address(at, out);
  finish_input(now, out);
  return {};
}

std::error_code core::choose_address(std::vector<endpoint> machine, time_point now, effects_type& out) {
  if (phase_ == phase::idle) return errc::not_running;
  if (phase_ != phase::running) return errc::has_left;
  const endpoint at = own_address_.set_machine(std::move(machine), facts_->at);
  if (at == facts_->at) return {};
  publish_address(at, out);
  retry_seeds(now);  // perhaps they can be reached only now
  finish_input(now, out);
  return {};
}

void core::publish_address(const endpoint& at, effects_type& out) {
  auto next = std::make_shared<facts>(*facts_);
  const endpoint before = std::exchange(next->at, at);
  facts_ = std::move(next);
  overrule(incarnation_);
  ++address_news_;
  out.deliver(moved{before, at});
}

bool core::is_own_address(const endpoint& at) const noexcept {
  return own_address_.is_here(at) || (facts_ != nullptr && at == facts_->at);
}

duration core::address_hold_min() const noexcept {
  return config_.probe_interval * address_hold_intervals;
}

/// Handles the first contact to another node. This node can be reached over the same address of its machine, which need
/// not be the one of the default route.
void core::hear_contact(const connection& which, time_point now, effects_type& out) {
  if (phase_ != phase::running || members_.present() > 0 || !own_address_.is_chosen()) return;
  const endpoint at = own_address_.reached_over(which.local, facts_->at, now, address_hold_min());
  if (at != facts_->at) publish_address(at, out);
}

/// Records the address from which an own ping arrived. The ack contains it only if it differs from the published one.
void core::hear_observed(const member_row& from, const endpoint& seen_at, time_point now, effects_type& out) {
  observed_.note(from.name(), seen_at.is_none() ? facts_->at : seen_at);
  if (phase_ != phase::running) return;
  const endpoint outside = own_address_.outside();
  if (!own_address_.is_chosen()) {
    own_address_.compare(observed_.most_said(), facts_->at, now, address_hold_min());
    if (own_address_.outside() != outside) ++address_news_;
    return;
  }
  std::vector<endpoint> seen;
  observed_.for_each([&](short_name name, const endpoint& at) {
    const member_row* row = members_.find(name);
    // Members on this machine can use any of its addresses, so their reports say nothing.
    if (row != nullptr && row->present() && !own_address_.is_on_machine(row->facts->at)) seen.push_back(at);
  });
  const endpoint at = own_address_.seen_at(seen, members_.present(), facts_->at, now, address_hold_min());
  if (own_address_.outside() != outside) ++address_news_;
  // Two members behind one router may be seen at one address. The second one keeps its own.
  const bool is_taken = !own_address_.is_here(at) && members_.present_at(at) != nullptr;
  if (at != facts_->at && !is_taken) publish_address(at, out);
}

// ---- the addresses of other members ----

/// The address at which a probe also tries the member; not set: none. If another address than the published one is in
/// use, the published one may answer again.
endpoint core::elsewhere_of(const member_row& row) noexcept {
  const endpoint& heard_from = row.other.heard_from();
  const bool is_news = !heard_from.is_none() && heard_from != row.reached_at;
  if (!row.reached_at.is_none() && !is_news) return row.facts->at;
  return row.other.is_needed() ? heard_from : endpoint{};
}

/// Handles an answer to the probe: this node reaches the member at the address `from`. The published one is preferred.
void core::choose_way(const endpoint& from, const ack& m, effects_type& out) {
  if (!probe_ || probe_->sequence != m.sequence || !probe_->is_direct(from)) return;
  member_row* row = members_.find(probe_->target);
  if (row == nullptr || !row->present() || row->tag() != probe_->addressee) return;
  const bool was_missing = std::exchange(row->other.is_reported, false);
  if (from == row->facts->at) {
    row->other.answers();
    if (row->reached_at.is_none() && !was_missing) return;
    members_.reach_at(*row, {});
  } else {
    const bool is_taken = members_.present_at(from) != nullptr;
    if (from == row->reached_at || !row->other.is_needed() || is_taken) return;
    row->other.answers_elsewhere();
    members_.reach_at(*row, from);
  }
  ++revision_;
  way_news_.push_back({.who = to_member(*row)});
  out.deliver(updated{to_member(*row)});
}

/// Handles a member that refutes a suspicion. If it never answers this node, the network between the two is at fault.
void core::note_refutation(member_row& row) {
  row.other.refute();
  if (!row.other.is_missing() || std::exchange(row.other.is_reported, true)) return;
  way_news_.push_back({.who = to_member(row), .is_reached = false});
}

// ---- one address of two members ----

/// Detects that two running processes publish one address. A process that was replaced at its address sends no new
/// claims, and only a few old ones may still arrive.
void core::watch_for_shared_address(member_row& row, effects_type& out) {
  const bool is_own = is_own_address(row.facts->at);
  const member_row* other = is_own ? nullptr : members_.at_address_of(row);
  if (!is_own && other == nullptr) {
    row.shares_address = false;
    row.shared_claims = 0;
    return;
  }
  if (row.shares_address || ++row.shared_claims < shared_claims_max) return;
  row.shares_address = true;
  const member with = is_own ? self() : to_member(*other);
  ++address_news_;
  if (shared_addresses_.size() < shared_addresses_max) shared_addresses_.push_back({with, to_member(row)});
  tell_conflict(with, to_member(row), out);
}

}  // namespace artillery::membership
