#include "replication/register/voter_monitor.hpp"

#include <algorithm>

namespace artillery::replication {

void voter_monitor::alarm(voter_alarm::kind what, std::size_t voter, const replica_id& who, std::uint64_t genesis,
                          const electorate& voters, effects<register_event>& out) {
  if (alarmed_.has(voter)) return;
  alarmed_.add(voter);
  out.deliver(voter_alarm{what, voters.voters()[voter], who, genesis});
}

void voter_monitor::check(std::size_t voter, const register_reply& answer, const electorate& voters,
                          effects<register_event>& out) {
  const member& expected = voters.voters()[voter];
  const auto tell = [&](voter_alarm::kind what) { alarm(what, voter, answer.voter, answer.genesis, voters, out); };
  if (answer.verdict == voter_verdict::other_genesis) tell(voter_alarm::kind::other_genesis);
  if (answer.verdict == voter_verdict::other_voter) tell(voter_alarm::kind::lost);
  std::erase_if(lost_,
                [&](const replica_id& each) { return each.node == expected.id.node || !voters.find(each.node); });
  if (answer.verdict == voter_verdict::other_voter) lost_.push_back(expected.id);
  if (answer.verdict == voter_verdict::no && answer.at.round + 1 == 0) tell(voter_alarm::kind::out_of_rounds);
}

void voter_monitor::note_lost_votes(const voter_census& census, const tally& answered, const electorate& voters) {
  for (const member& listed : newest_.voters) {
    const auto at = voters.find(listed.id.node);
    const bool is_lost = at && answered.has(*at) && census.met()[*at].incarnation != listed.id.incarnation;
    if (is_lost && std::find(lost_.begin(), lost_.end(), listed.id) == lost_.end()) lost_.push_back(listed.id);
  }
}

}  // namespace artillery::replication
