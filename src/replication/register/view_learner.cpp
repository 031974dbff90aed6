#include "replication/register/view_learner.hpp"

#include <algorithm>

#include "replication/register/register_mutant.hpp"

namespace artillery::replication {

void view_learner::note_view(const view& value, const ballot& accepted) {
  if (accepted > candidate_.chosen_in) candidate_ = {value, accepted};
}

bool view_learner::is_agreed(std::size_t majority) const noexcept {
  return std::ranges::any_of(accepted_, [&](const auto& one) {
    return one.second >= candidate_.chosen_in && votes_for(one.second) >= majority;
  });
}

std::optional<chosen_view> view_learner::chosen(std::size_t majority) const {
  if (mutant(register_mutation::learns_from_minority)) --majority;
  if (candidate_.view.epoch == 0 || votes_for(candidate_.chosen_in) < majority) return std::nullopt;
  return candidate_;
}

void view_learner::hash(detail::state_hash& into) const {
  const auto add_ballot = [&into](const ballot& at) { into.add(at.round).add(at.proposer).add(at.incarnation); };
  add_ballot(candidate_.chosen_in);
  for (const auto& [voter, at] : accepted_) {
    into.add(voter);
    add_ballot(at);
  }
}

std::size_t view_learner::votes_for(const ballot& at) const noexcept {
  return static_cast<std::size_t>(
      std::ranges::count_if(accepted_, [&at](const auto& one) { return one.second == at; }));
}

}  // namespace artillery::replication
