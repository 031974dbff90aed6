#include "node/life_cycle/restart_rule.hpp"

#include "base/assert.hpp"
#include "node/chain_lives.hpp"
#include "node/life_cycle/copy_policy.hpp"

namespace artillery::detail {

restart_verdict judge_restart(const node_id& own, const replication::view& chain, const survey_result& peers) {
  ARTILLERY_INVARIANT(peers.answered.contains(own));
  for (const auto& [who, other] : peers.answered) {
    // A replica that serves has simply gone on without this one.
    const bool serves = lists_node(chain.replicas, who) && other.epoch != 0;
    if (!serves && has_more_committed(other, peers.answered.at(own))) return {who, {}};
  }
  restart_verdict verdict{std::nullopt, peers.silent};
  std::erase_if(verdict.unheard, [&](const node_id& who) { return lists_node(chain.replicas, who); });
  return verdict;
}

std::string explain_refused_restart(const std::string& subject, const std::string& witness,
                                    const peer_report& of_witness, const peer_report& own) {
  return witness + " has committed records of " + subject + " up to " + std::to_string(of_witness.commit) +
         ", but the disk of this node ends at " + std::to_string(own.last.seq) +
         ": a directory was reverted or damaged. So " + subject +
         " does not continue with this copy. If no other replica is left, run `artillery recover` at the node with the "
         "most complete one";
}

}  // namespace artillery::detail
