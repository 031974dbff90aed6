#include "http/node_facts.hpp"

#include <algorithm>

namespace tool::http {

node_facts::node_facts(const artillery::node& node, bool leaves)
    : status{node.status()},
      chain{node.chain().value_or(artillery::replication::view{})},
      members{node.members()},
      is_leaving{leaves} {}

std::string node_facts::why_not_ready() const {
  if (is_leaving) return "the agent is leaving" + (status.leave_remark.empty() ? "" : ": " + status.leave_remark);
  if (status.membership.is_none())
    return "the agent is starting" + (status.chain_remark.empty() ? "" : ": " + status.chain_remark);
  // Writes need no voters while every replica is there, but strong reads do.
  if (!chain.voters.empty() && 2 * present(chain.voters) <= chain.voters.size())
    return status.chain_remark.empty() ? "no majority of the chain's voters is available" : status.chain_remark;
  // This remark stays until another write is answered. A load balancer sends none to an agent that is not ready.
  if (status.write_remark.starts_with("a write of this node has had no answer")) return {};
  return status.write_remark;
}

std::string node_facts::why_no_replica() const {
  using artillery::replication::role;
  if (std::string why = why_not_ready(); !why.empty()) return why;
  if (status.expect == 0) return "this agent is never a replica (--expect 0): use /readyz";
  if (status.replica.role == role::learner) return "this agent is still copying the data";
  const bool is_listed =
      std::ranges::any_of(chain.replicas, [this](const auto& one) { return one.id == status.replica.self; });
  if (is_listed && status.replica.role != role::none) return {};
  return "this agent is not a replica of the chain: see `artillery chain status`";
}

std::size_t node_facts::present(const std::vector<artillery::replication::member>& nodes) const {
  using artillery::membership::member_state;
  return static_cast<std::size_t>(std::ranges::count_if(nodes, [this](const auto& one) {
    const auto found = std::ranges::lower_bound(members, one.id.node, {}, &artillery::membership::member::id);
    return found != members.end() && found->id == one.id.node &&
           (found->state == member_state::alive || found->state == member_state::suspect);
  }));
}

}  // namespace tool::http
