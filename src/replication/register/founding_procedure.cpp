#include "replication/register/founding_procedure.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "replication/register/register_mutant.hpp"
#include "replication/views/epoch_layout.hpp"

namespace artillery::replication {

namespace {

/// Derives the first epoch from the voters' incarnations. So all founders use the same one, and a chain that is founded
/// again uses another.
std::uint64_t drawn_epoch(std::uint64_t undrawn, const std::vector<member>& voters) {
  if (mutant(register_mutation::repeats_first_epoch)) return 1;
  detail::state_hash lives;
  for (const member& one : voters) lives.add(one.id.node).add(one.id.incarnation);
  const std::uint64_t generation = generation_of(undrawn);
  return generation == 0 ? first_epoch(lives.value()) : first_epoch_of(generation, lives.value());
}

founding_step founded_by_others(std::uint64_t genesis) {
  return {founding_step::kind::end, founding{founding::outcome::other_genesis, {}, genesis}};
}

}  // namespace

void founding_procedure::begin(view first, std::optional<std::uint64_t> time_of_day) {
  first_ = std::move(first);
  founding_time_ = mutant(register_mutation::draws_first_epoch) ? std::nullopt : time_of_day;
  needs_ballot_ = false;
}

founding_step founding_procedure::judge(voter_census& census, const tally& answered, bool is_late, electorate& voters,
                                        voter_monitor& monitor, effects<register_event>& out) {
  using kind = founding_step::kind;
  const bool are_all_met = answered.count() == voters.size();
  const std::uint64_t common = census.common_genesis();
  if (common == 0) {
    census.set_candidate(0);  // a voter that reported it may have lost its directory since then
    return first_ && are_all_met ? found_with_all(census, voters.voters()) : founding_step{};
  }
  const auto report_if_other = [&](voter_alarm::kind what, std::size_t voter) {
    const voter_identity& one = census.met()[voter];
    const replica_id who{voters.voters()[voter].id.node, one.incarnation};
    if (one.genesis != common) monitor.alarm(what, voter, who, one.genesis, voters, out);
  };
  for (std::size_t i = 0; i < voters.size(); ++i) {
    if (census.met()[i].genesis != 0) report_if_other(voter_alarm::kind::other_genesis, i);
  }
  const voter_identity& holder = census.holder_of(common);
  const std::optional<view> own = first_ ? own_founding(holder, holder.value.voters) : std::nullopt;
  if (first_ && !own) return founded_by_others(common);
  if (census.is_used(common)) {
    // Its first view is in force, even if some voters are unavailable or have lost their disks.
    voters.learn(common, holder.value.voters);
    if (!own) return {kind::end};
    founded_ = own;
    return {kind::end, founding{founding::outcome::founded, *own, common}};
  }
  // As far as is known, no view was chosen after the first one. So the holder has the first view itself.
  if (are_all_met && census.can_all_take(holder.value, voters)) return {kind::offer_to_all, {}, holder.value};
  if (census.candidate() != common) {
    census.set_candidate(common);
    return {kind::ask_for_use};
  }
  if (!are_all_met || census.unused() < voters.majority() || !is_late) return {};
  // A majority has taken the view. But it was never in force, since a voter on its list will never take it.
  for (std::size_t i = 0; i < voters.size(); ++i) report_if_other(voter_alarm::kind::half_founded, i);
  return first_ ? founded_by_others(common) : founding_step{};
}

/// All voters have answered, and no majority holds a first view. So the new first view names each voter with its
/// current incarnation.
founding_step founding_procedure::found_with_all(const voter_census& census, std::vector<member> all) const {
  for (std::size_t i = 0; i < all.size(); ++i) all[i].id.incarnation = census.met()[i].incarnation;
  // Sorted, since founders may have configured the voters in different orders: all of them must propose the same view.
  std::sort(all.begin(), all.end(), [](const member& a, const member& b) { return a.id.node < b.id.node; });
  view first = *first_;
  first.voters = all;
  std::optional<view> timed;
  if (founding_time_ && census.do_all_support(feature_timed_epoch)) timed = timed_first_view(first, *founding_time_);
  if (census.do_all_support(feature_drawn_epoch) && is_undrawn(first.epoch))
    first.epoch = drawn_epoch(first.epoch, all);
  for (const voter_identity& one : census.met()) {
    if (one.genesis == 0) continue;
    const auto begun = own_founding(one, all);
    if (!begun) return founded_by_others(one.genesis);
    first = *begun;
    timed.reset();
  }
  // Founders with different times must not each reach some of the voters. So the first voter decides between them.
  if (timed) return {founding_step::kind::offer_to_first_voter, {}, *std::move(timed)};
  return {founding_step::kind::offer_to_all, {}, std::move(first)};
}

/// Returns the first view of this founding if it has the genesis of `holder`. Founders of the first release begin with
/// epoch 1. Another founder may have had any time, or none.
std::optional<view> founding_procedure::own_founding(const voter_identity& holder,
                                                     const std::vector<member>& voters) const {
  view first = *first_;
  first.voters = voters;
  if (genesis_of(first) == holder.genesis) return first;
  if (!is_undrawn(first.epoch)) return std::nullopt;
  // The holder may have accepted later views, whose steps have changed the time in the epoch.
  constexpr std::uint64_t steps_max = std::uint64_t{1} << epoch_step_bits;
  for (std::uint64_t steps = 0; steps <= steps_max && is_timed_epoch(holder.value.epoch - steps);
       steps += epoch_drawn_mask + 1) {
    auto timed = timed_first_view(first, holder.value.epoch - steps);
    if (timed && genesis_of(*timed) == holder.genesis) return timed;
  }
  first.epoch = drawn_epoch(first.epoch, voters);
  if (genesis_of(first) == holder.genesis) return first;
  return std::nullopt;
}

void founding_procedure::all_have_taken(view first, electorate& voters) {
  founded_ = std::move(first);
  voters.learn(genesis_of(*founded_), founded_->voters);
  needs_ballot_ = first_.has_value();
  first_.reset();
}

bool founding_procedure::confirm() noexcept {
  return std::exchange(needs_ballot_, false);
}

}  // namespace artillery::replication
