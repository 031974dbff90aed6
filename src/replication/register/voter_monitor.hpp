#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "artillery/effects.hpp"
#include "base/state_hash.hpp"
#include "replication/register/electorate.hpp"
#include "replication/register/register_event.hpp"
#include "replication/register/voter_census.hpp"

namespace artillery::replication {

/// Reports voters that do not work as they are configured. No decision of the proposer depends on it.
class voter_monitor {
public:
  /// Reports a voter, unless it was reported before. `who` and `genesis` are from its answer.
  void alarm(voter_alarm::kind what, std::size_t voter, const replica_id& who, std::uint64_t genesis,
             const electorate& voters, effects<register_event>& out);
  void reset_alarms() noexcept { alarmed_.clear(); }
  /// Checks any answer except an introduction, once the genesis is known.
  void check(std::size_t voter, const register_reply& answer, const electorate& voters, effects<register_event>& out);
  /// Without a majority, no ballot begins that would show which voters have lost their votes. Their incarnations do.
  void note_lost_votes(const voter_census& census, const tally& answered, const electorate& voters);
  [[nodiscard]] const std::vector<replica_id>& lost() const noexcept { return lost_; }

  void note_view(const view& reported) {
    if (reported.epoch > newest_.epoch) newest_ = reported;
  }
  void forget_view() { newest_ = {}; }
  [[nodiscard]] const view& newest_view() const noexcept { return newest_; }

  void hash(detail::state_hash& into) const { into.add(alarmed_.bits()); }

private:
  tally alarmed_;
  std::vector<replica_id> lost_;
  view newest_;
};

}  // namespace artillery::replication
