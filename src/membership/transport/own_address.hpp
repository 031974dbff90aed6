#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/endpoint.hpp"
#include "base/state_hash.hpp"

namespace artillery::membership {

/// Chooses the address that this node publishes, if none is configured. The choice depends on the addresses of this
/// machine, and on the addresses at which other members see this node.
///
/// Members on two networks see two addresses. To keep the published address from alternating, each correction by
/// members doubles the wait before the next one.
class own_address {
public:
  /// Returns true if this node chooses its address.
  [[nodiscard]] bool is_chosen() const noexcept { return !machine_.empty(); }
  /// Returns true if `at` is an address of this machine with the port of this node.
  [[nodiscard]] bool is_here(const endpoint& at) const noexcept { return of_machine(at) == at && !at.is_none(); }
  /// Returns true if `at` is an address of this machine with any port.
  [[nodiscard]] bool is_on_machine(const endpoint& at) const noexcept {
    return at.is_loopback() || !of_machine(at).is_none();
  }
  /// Returns the address at which members see this node behind a router that translates addresses (NAT). Not set if
  /// members reach the node at its own address.
  [[nodiscard]] const endpoint& outside() const noexcept { return outside_; }

  /// Sets the addresses of this machine, with the port of this node. The preferred one is first. Returns the address to
  /// publish in place of `published`.
  [[nodiscard]] endpoint set_machine(std::vector<endpoint> machine, const endpoint& published);
  /// Handles the first contact to another member, over the address `local` of this machine. Returns the address to
  /// publish.
  [[nodiscard]] endpoint reached_over(const endpoint& local, const endpoint& published, time_point now,
                                      duration hold_min);
  /// Handles a suspicion against this node. Perhaps members cannot reach it at the published address.
  void doubt(time_point now) noexcept { doubts_ = {doubts_[1], now}; }
  /// Handles what other members report: `seen` has the latest report of each of up to eight members on other machines.
  /// `others` is the number of other members. Returns the address to publish.
  [[nodiscard]] endpoint seen_at(const std::vector<endpoint>& seen, std::size_t others, const endpoint& published,
                                 time_point now, duration hold_min);

  /// For a configured address: handles the address `seen` that most members report. If they also suspect this node, it
  /// becomes `outside`.
  void compare(const endpoint& seen, const endpoint& published, time_point now, duration hold_min);

  void hash(detail::state_hash& into, time_point now) const;

private:
  /// Returns the address of this machine that equals `at` except for the port. Not set if there is none.
  [[nodiscard]] endpoint of_machine(const endpoint& at) const noexcept;
  [[nodiscard]] bool is_doubted(time_point now, duration hold_min) const noexcept;
  void hold(time_point now, duration hold_min);

  std::vector<endpoint> machine_;
  endpoint base_;  ///< the address of this machine that is published, or that a router translates to the published one
  endpoint outside_;
  std::array<std::optional<time_point>, 2> doubts_;  ///< the last two suspicions
  time_point held_until_;
  duration hold_{};
};

}  // namespace artillery::membership
