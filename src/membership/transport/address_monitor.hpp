#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "membership/step_context.hpp"
#include "membership/transport/observed_address.hpp"
#include "membership/transport/own_address.hpp"

namespace artillery::membership {

/// Decides which address this node publishes, from the addresses of its machine and the reports of other members. Also
/// detects two members that publish one address.
class address_monitor {
public:
  /// Stops choosing, since the user has set the address.
  void pin() {
    own_address_ = {};
    ++revision_;
  }

  // --- these return the address to publish, which is usually the present one ---
  [[nodiscard]] endpoint set_machine(std::vector<endpoint> machine, const local_member& self) {
    return own_address_.set_machine(std::move(machine), self.address());
  }
  /// Handles the first contact to another node. This node can be reached over the same address of its machine, which
  /// need not be the one of the default route.
  [[nodiscard]] endpoint on_contact(const connection& which, const step_context& step);
  /// Records the address from which an own ping arrived. The ack contains it only if it differs from the published one.
  [[nodiscard]] endpoint on_observed(const member_row& from, const endpoint& seen_at, const step_context& step);

  void report_move(const endpoint& before, const step_context& step) {
    ++revision_;
    step.out.deliver(moved{before, step.self.address()});
  }
  void on_own_refutation(time_point now) noexcept { own_address_.doubt(now); }
  /// Detects that two running processes publish one address. A process that was replaced at its address sends no new
  /// claims, and only a few old ones may still arrive.
  void on_alive_claim(member_row& row, const step_context& step);

  [[nodiscard]] bool is_own(const endpoint& address, const local_member& self) const noexcept {
    return own_address_.is_here(address) || (!self.is_idle() && address == self.address());
  }
  [[nodiscard]] endpoint observed() const { return observed_.most_said(); }
  [[nodiscard]] const endpoint& seen_outside() const noexcept { return own_address_.outside(); }
  [[nodiscard]] std::uint64_t revision() const noexcept { return revision_; }
  void hash(detail::state_hash& into, time_point now) const {
    observed_.hash(into);
    own_address_.hash(into, now);
  }

private:
  observed_address observed_;
  own_address own_address_;
  // This influences no decision, and is not hashed.
  std::uint64_t revision_ = 0;
};

}  // namespace artillery::membership
