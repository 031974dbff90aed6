#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "artillery/effects.hpp"
#include "base/state_hash.hpp"
#include "replication/register/electorate.hpp"

namespace artillery::replication {

/// A voter's answer to `identify`.
struct voter_identity {
  std::uint64_t incarnation = 0;  // 0: no answer yet
  std::uint64_t genesis = 0;
  view value;
  std::uint8_t features = 0;
};

/// The voters' answers in one round of `identify`: who they are, which genesis they hold, and whether it was in use.
class voter_census {
public:
  voter_census() = default;
  voter_census(std::size_t voters, std::uint64_t genesis) : met_(voters), candidate_{genesis} {}

  void add(std::size_t voter, const register_reply& answer) {
    met_[voter] = {answer.voter.incarnation, answer.genesis, answer.value, answer.features};
  }
  /// The answers, by voter.
  [[nodiscard]] const std::vector<voter_identity>& met() const noexcept { return met_; }
  /// Returns the genesis that a majority of the voters reported; 0: none.
  [[nodiscard]] std::uint64_t common_genesis() const noexcept;
  /// A voter must have reported this genesis.
  [[nodiscard]] const voter_identity& holder_of(std::uint64_t genesis) const;
  [[nodiscard]] bool do_all_support(std::uint8_t feature) const noexcept;
  /// Whether all voters of this first view have taken it or still can. A voter can if it has taken none and its
  /// incarnation is the one that the view names.
  [[nodiscard]] bool can_all_take(const view& first, const electorate& voters) const;

  /// The genesis that this round checks; 0: none yet.
  [[nodiscard]] std::uint64_t candidate() const noexcept { return candidate_; }
  void set_candidate(std::uint64_t genesis) noexcept;
  /// Asks the holders of the candidate whether they have promised a ballot. `on_use` takes their answers.
  void ask_for_use(std::uint64_t number, const replica_id& asker, electorate& voters, network_effects& out);
  void on_use(std::size_t voter, const register_reply& answer) noexcept;
  /// Whether a voter reports a promise or a later view of this genesis. Its proposer knew that the first view was in
  /// force.
  [[nodiscard]] bool is_used(std::uint64_t genesis) const;
  /// Number of voters that took the candidate and never promised a ballot.
  [[nodiscard]] std::size_t unused() const noexcept { return unused_.count(); }

  void hash(detail::state_hash& into) const;

private:
  std::vector<voter_identity> met_;
  std::uint64_t candidate_ = 0;
  bool has_promise_ = false;  // of a ballot of the candidate
  tally unused_;
};

}  // namespace artillery::replication
