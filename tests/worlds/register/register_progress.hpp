#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "worlds/register/register_voter.hpp"

namespace artillery::sim {

/// The disks of all voters at the end of a run, and which of them it was: a voter that lost its disk has another one.
struct register_disks {
  const std::vector<voter_disk>& disks;
  const std::vector<std::uint64_t>& lives;

  /// Returns the state on the disk of this voter; null if that disk is lost or damaged.
  [[nodiscard]] const replication::voter_state* of(const replication::member& voter) const;
  /// Whether a majority of these voters still has its disks.
  [[nodiscard]] bool has_majority(const std::vector<replication::member>& voters) const;
  /// Whether a voter has accepted a hand-over to voters that have lost their disks. If it is chosen, the register
  /// stands still.
  [[nodiscard]] bool may_be_handed_to_lost_voters() const;
};

/// Whether a register that changed its voters must make progress. Its present voters must have a majority, and the
/// voters of every earlier term must lead to a later one: one of them has begun a later term, or a majority still has
/// the hand-over.
[[nodiscard]] bool do_terms_lead_on(const std::map<std::uint64_t, std::vector<replication::member>>& terms,
                                    const register_disks& left);

}  // namespace artillery::sim
