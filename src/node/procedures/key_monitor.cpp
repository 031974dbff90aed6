#include "node/procedures/key_monitor.hpp"

#include <utility>
#include <vector>

#include "node/diagnosis/advice.hpp"
#include "node/diagnosis/chain_keys.hpp"
#include "node/keys_tag.hpp"

namespace artillery::detail {

void key_monitor::update(node_step& step) {
  if (step.facts.keys) follow_decisions(*step.facts.keys, step);
  if (step.settings.has_replica()) keep_out_of_chain(step);
}

void key_monitor::follow_decisions(const member_keys& own, node_step& step) {
  const key_decision decision = decide_on_key(own, step.facts.members);
  if (decision.lacks != std::exchange(missing_key_, decision.lacks) && decision.lacks)
    step.log(log_level::warning, explain_unknown_key(*decision.lacks));
  if (decision.follow) step.act(action::use_key{*decision.follow});
}

/// A node that has no key in common with one of the replicas still reaches the tail. So it could join again and again,
/// but would fail as soon as it is a replica. The replica forgets the hint after ten seconds.
void key_monitor::keep_out_of_chain(node_step& step) {
  const std::vector<node_id> unfit = unfit_for_chain(step.newest_view(), step.lives);
  for (const node_id& each : std::exchange(kept_out_, {unfit.begin(), unfit.end()})) {
    if (!kept_out_.contains(each) && step.lives.is_present(each))
      step.act(action::hint{each, replication::peer_hint::present});
  }
  for (const node_id& each : kept_out_) step.act(action::hint{each, replication::peer_hint::left});
}

}  // namespace artillery::detail
