#pragma once

#include <cstdint>
#include <utility>

#include "artillery/endpoint.hpp"
#include "base/state_hash.hpp"

namespace artillery::membership {

/// Finds out whether this node reaches a member at another address than the published one. That happens if the
/// published address is on a network that this machine has lost, or never had. The other address is the source of the
/// member's own pings.
///
/// What counts is that others reach the member, but this node does not: the member answers only through others, or it
/// refutes a suspicion of this node without an answer to it.
class other_address {
public:
  /// Notes the source of a ping of the member; `is_none()`: its published address.
  void hear_ping(const endpoint& from) noexcept { heard_from_ = from; }
  /// Notes that the member did not answer a probe, not even through others.
  void miss() noexcept { is_missed_ = true; }
  /// Notes that the member has refuted a suspicion.
  void refute() noexcept {
    if (std::exchange(is_missed_, false) && signs_ < signs_before_report) ++signs_;
  }
  /// Notes an answer that came through another member.
  void answers_through_others() noexcept {
    if (signs_ < signs_before_use) ++signs_;
  }
  /// Notes an answer from the published address.
  void answers() noexcept {
    is_missed_ = false;
    signs_ = 0;
  }
  /// Notes an answer from another address.
  void answers_elsewhere() noexcept {
    is_missed_ = false;
    signs_ = signs_before_use;
  }

  /// Returns true if this node does not reach the member at its published address.
  [[nodiscard]] bool is_needed() const noexcept { return signs_ >= signs_before_use; }
  /// Returns true if this node does not reach the member at any address, for so long that it should be reported.
  [[nodiscard]] bool is_missing() const noexcept { return signs_ >= signs_before_report; }
  [[nodiscard]] const endpoint& heard_from() const noexcept { return heard_from_; }

  void hash(detail::state_hash& into) const { into.add(heard_from_).add(is_missed_).add(signs_).add(is_reported); }

  /// True if the application was notified that this node does not reach the member.
  bool is_reported = false;

private:
  /// Number of such signs. The member itself corrects its address after two suspicions, if it can (see `own_address`).
  static constexpr std::uint8_t signs_before_use = 2;
  static constexpr std::uint8_t signs_before_report = 6;

  endpoint heard_from_;
  bool is_missed_ = false;
  std::uint8_t signs_ = 0;
};

}  // namespace artillery::membership
