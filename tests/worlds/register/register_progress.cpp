#include "worlds/register/register_progress.hpp"

#include <algorithm>
#include <iterator>

namespace artillery::sim {

using replication::member;
using replication::voter_state;

const voter_state* register_disks::of(const member& voter) const {
  const auto i = static_cast<std::size_t>(voter.id.node.low - 1);
  const bool is_intact = !disks[i].is_damaged && lives[i] == voter.id.incarnation;
  return is_intact ? &disks[i].found : nullptr;
}

bool register_disks::has_majority(const std::vector<member>& voters) const {
  const auto intact =
      std::count_if(voters.begin(), voters.end(), [this](const member& one) { return of(one) != nullptr; });
  return static_cast<std::size_t>(intact) > voters.size() / 2;
}

bool register_disks::may_be_handed_to_lost_voters() const {
  return std::any_of(disks.begin(), disks.end(), [this](const voter_disk& one) {
    return !one.is_damaged && one.found.has_hand_over() && !has_majority(one.found.value.voters);
  });
}

bool do_terms_lead_on(const std::map<std::uint64_t, std::vector<member>>& terms, const register_disks& left) {
  const auto newest = std::prev(terms.end());
  const bool leads_on = std::all_of(terms.begin(), newest, [&left](const auto& term) {
    const auto& [number, voters] = term;
    const bool is_left = std::any_of(voters.begin(), voters.end(), [&, begun = number](const member& one) {
      const voter_disk& disk = left.disks[static_cast<std::size_t>(one.id.node.low - 1)];
      return !disk.is_damaged && disk.found.term > begun;
    });
    return is_left || left.has_majority(voters);
  });
  return leads_on && left.has_majority(newest->second);
}

}  // namespace artillery::sim
