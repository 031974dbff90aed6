#include "node/procedures/restart_check.hpp"

#include <algorithm>
#include <chrono>
#include <vector>

#include "node/life_cycle/restart_rule.hpp"
#include "node/mutant.hpp"

namespace artillery::detail {

namespace {

/// A node that starts contacts its former members at once. Those that run answer in this time.
constexpr duration former_members_met_after = std::chrono::milliseconds{500};

/// The view came from a majority of the voters, so these run. Membership may not have met them yet.
bool has_heard_majority(const survey_result& peers, const replication::view& chain) {
  const auto has_answered = [&](const replication::member& each) { return peers.answered.contains(each.id.node); };
  return chain.voters.empty() || 2 * std::ranges::count_if(chain.voters, has_answered) > std::ssize(chain.voters);
}

}  // namespace

void restart_check::update(node_step& step) {
  started_at_ = std::min(started_at_, step.now);
  const replication::replica_status& here = step.facts.replica;
  const replication::view& chain = here.view;
  if (!here.is_passive || !lists_node(chain.replicas, step.settings.id) || reached_ == stage::has_decided) return;
  const auto decide = [&](replication::peer_hint verdict) {
    reached_ = stage::has_decided;
    step.act(action::hint{step.settings.id, verdict});
  };
  if (step.facts.is_private || mutant(node_mutation::restarts_uncompared))
    return decide(replication::peer_hint::confirmed);
  const bool has_dropped_copies = chain.replicas.size() < step.size();
  if (has_dropped_copies && !step.has_reached(started_at_ + former_members_met_after)) return;
  if (!remark_.empty()) step.pending.push_back(remark_);
  const auto peers = survey_.poll(step.lives.other_hosts(), step);
  if (!peers) return;
  const auto [witness, unheard] = judge_restart(step.settings.id, chain, *peers);
  if (witness) {
    step.log(log_level::error,
             explain_refused_restart("the chain", step.lives.name_of(*witness), peers->answered.at(*witness),
                                     peers->answered.at(step.settings.id)));
    return decide(replication::peer_hint::failed);
  }
  if (unheard.empty() && has_heard_majority(*peers, chain)) return decide(replication::peer_hint::confirmed);
  remark_ = "this node compares its copy with that of " +
            (unheard.empty() ? "a majority of the voters" : step.lives.names_of(unheard)) +
            " before it restarts the chain";
}

}  // namespace artillery::detail
