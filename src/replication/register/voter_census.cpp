#include "replication/register/voter_census.hpp"

#include <algorithm>

#include "replication/register/register_mutant.hpp"

namespace artillery::replication {

std::uint64_t voter_census::common_genesis() const noexcept {
  for (const voter_identity& one : met_) {
    const auto alike = std::count_if(met_.begin(), met_.end(),
                                     [&one](const voter_identity& other) { return other.genesis == one.genesis; });
    if (one.genesis != 0 && static_cast<std::size_t>(alike) > met_.size() / 2) return one.genesis;
  }
  return 0;
}

const voter_identity& voter_census::holder_of(std::uint64_t genesis) const {
  return *std::find_if(met_.begin(), met_.end(),
                       [genesis](const voter_identity& one) { return one.genesis == genesis; });
}

bool voter_census::do_all_support(std::uint8_t feature) const noexcept {
  return std::all_of(met_.begin(), met_.end(),
                     [feature](const voter_identity& one) { return (one.features & feature) != 0; });
}

bool voter_census::can_all_take(const view& first, const electorate& voters) const {
  const std::uint64_t genesis = genesis_of(first);
  return std::all_of(first.voters.begin(), first.voters.end(), [&](const member& named) {
    const auto at = voters.find(named.id.node);
    if (!at) return false;
    const voter_identity& one = met_[*at];
    return one.incarnation == named.id.incarnation && (one.genesis == 0 || one.genesis == genesis);
  });
}

void voter_census::set_candidate(std::uint64_t genesis) noexcept {
  candidate_ = genesis;
  has_promise_ = false;
}

/// Finds out whether a first view was in force that a majority has taken, while some voters do not answer. Ballots are
/// prepared only after it was in force, so any promise proves that it was. To learn of promises without requesting one,
/// this proposes a view that no voter accepts: one without voters, in the lowest ballot.
void voter_census::ask_for_use(std::uint64_t number, const replica_id& asker, electorate& voters,
                               network_effects& out) {
  unused_.clear();
  register_request question;
  question.what = register_question::accept;
  question.number = number;
  question.asker = asker;
  question.genesis = candidate_;
  question.at.round = 1;
  question.value = holder_of(candidate_).value;
  question.value.voters.clear();
  for (std::size_t i = 0; i < voters.size(); ++i) {
    if (met_[i].genesis != candidate_) continue;
    voters.meet(i, met_[i].incarnation);
    voters.ask(i, question, out);
  }
}

void voter_census::on_use(std::size_t voter, const register_reply& answer) noexcept {
  if (answer.genesis != candidate_) return;
  if (answer.verdict == voter_verdict::no) has_promise_ = true;
  if (answer.verdict == voter_verdict::unfit) unused_.add(voter);
}

bool voter_census::is_used(std::uint64_t genesis) const {
  if ((has_promise_ && candidate_ == genesis) || mutant(register_mutation::majority_founds)) return true;
  return std::any_of(met_.begin(), met_.end(), [genesis](const voter_identity& one) {
    return one.genesis == genesis && genesis_of(one.value) != genesis;
  });
}

void voter_census::hash(detail::state_hash& into) const {
  for (const voter_identity& one : met_) into.add(one.incarnation).add(one.genesis);
  into.add(candidate_).add(unused_.bits());
}

}  // namespace artillery::replication
