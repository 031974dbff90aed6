#include "membership/transport/address_monitor.hpp"

namespace artillery::membership {
namespace {

/// Number of probe intervals for which a corrected address is kept at least.
constexpr int address_hold_intervals = 8;
/// Number of new claims after which a member at another one's address counts as running.
constexpr std::uint8_t shared_claims_max = 3;

duration address_hold_min(const config& settings) noexcept {
  return settings.probe_interval * address_hold_intervals;
}

}  // namespace

endpoint address_monitor::on_contact(const connection& which, const step_context& step) {
  if (!step.self.is_running() || step.members.present() > 0 || !own_address_.is_chosen()) return step.self.address();
  return own_address_.reached_over(which.local, step.self.address(), step.now, address_hold_min(step.settings));
}

endpoint address_monitor::on_observed(const member_row& from, const endpoint& seen_at, const step_context& step) {
  const endpoint& published = step.self.address();
  observed_.note(from.name(), seen_at.is_none() ? published : seen_at);
  if (!step.self.is_running()) return published;
  const endpoint outside = own_address_.outside();
  if (!own_address_.is_chosen()) {
    own_address_.compare(observed_.most_said(), published, step.now, address_hold_min(step.settings));
    if (own_address_.outside() != outside) ++revision_;
    return published;
  }
  std::vector<endpoint> seen;
  observed_.for_each([&](short_name name, const endpoint& at) {
    const member_row* row = step.members.find(name);
    // Members on this machine can use any of its addresses, so their reports say nothing.
    if (row != nullptr && row->present() && !own_address_.is_on_machine(row->facts->at)) seen.push_back(at);
  });
  const endpoint at =
      own_address_.seen_at(seen, step.members.present(), published, step.now, address_hold_min(step.settings));
  if (own_address_.outside() != outside) ++revision_;
  // Two members behind one router may be seen at one address. The second one keeps its own.
  const bool is_taken = !own_address_.is_here(at) && step.members.present_at(at) != nullptr;
  return is_taken ? published : at;
}

void address_monitor::on_alive_claim(member_row& row, const step_context& step) {
  const bool is_here = is_own(row.facts->at, step.self);
  const member_row* other = is_here ? nullptr : step.members.at_address_of(row);
  if (!is_here && other == nullptr) {
    row.shares_address = false;
    row.shared_claims = 0;
    return;
  }
  if (row.shares_address || ++row.shared_claims < shared_claims_max) return;
  row.shares_address = true;
  const member with = is_here ? step.self.snapshot() : to_member(*other);
  step.notices.emplace_back(shared_address{with, to_member(row)});
  report_conflict(with, to_member(row), step);
}

}  // namespace artillery::membership
