#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/effects.hpp"
#include "base/state_hash.hpp"
#include "replication/register/electorate.hpp"
#include "replication/register/register_event.hpp"
#include "replication/register/voter_census.hpp"
#include "replication/register/voter_monitor.hpp"

namespace artillery::replication {

/// What a proposer must do after an answer to `identify`.
struct founding_step {
  enum class kind : std::uint8_t {
    wait,
    ask_for_use,           ///< call `voter_census::ask_for_use`
    offer_to_all,          ///< ask all voters to take `first`
    offer_to_first_voter,  ///< the same, but ask the others after the first voter has taken it
    end                    ///< end the round, and the founding if there is a `result`
  };
  kind what = kind::wait;
  std::optional<founding> result{};
  view first{};
};

/// Decides which first view is in force: the one that every voter on its list has taken. If there is none and this
/// process founds the chain, it makes that view.
class founding_procedure {
public:
  /// See `proposer::found`.
  void begin(view first, std::optional<std::uint64_t> time_of_day);
  void end() noexcept { first_.reset(); }
  [[nodiscard]] bool is_under_way() const noexcept { return first_.has_value(); }

  /// Decides what follows from all answers of a round, and sets the genesis of `voters` if it is in force.
  /// `is_late`: the round has timed out.
  [[nodiscard]] founding_step judge(voter_census& census, const tally& answered, bool is_late, electorate& voters,
                                    voter_monitor& monitor, effects<register_event>& out);

  /// The first view is in force. A founder must make that visible before it reports success: it gets a promise from a
  /// majority (see `voter_census::ask_for_use`).
  void all_have_taken(view first, electorate& voters);
  [[nodiscard]] bool needs_ballot() const noexcept { return needs_ballot_; }
  /// A ballot has succeeded. Returns whether that completes the founding.
  [[nodiscard]] bool confirm() noexcept;
  /// The view that this process has founded.
  [[nodiscard]] const std::optional<view>& founded() const noexcept { return founded_; }

  void hash(detail::state_hash& into) const { into.add(first_.has_value()).add(needs_ballot_); }

private:
  [[nodiscard]] founding_step found_with_all(const voter_census& census, std::vector<member> all) const;
  [[nodiscard]] std::optional<view> own_founding(const voter_identity& holder, const std::vector<member>& voters) const;

  std::optional<view> first_;                   // view to be founded
  std::optional<std::uint64_t> founding_time_;  // time of day for its epoch
  std::optional<view> founded_;
  bool needs_ballot_ = false;
};

}  // namespace artillery::replication
