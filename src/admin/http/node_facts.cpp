#include "admin/http/node_facts.hpp"

#include <algorithm>
#include <map>

namespace artillery::admin::http {

namespace {

bool lists_node(const artillery::replication::view& view, const artillery::node_id& node) {
  return std::ranges::any_of(view.replicas, [&node](const auto& one) { return one.id.node == node; });
}

}  // namespace

node_facts::node_facts(const artillery::node& node, bool leaves)
    : status{node.status()},
      chain{node.chain().value_or(artillery::replication::view{})},
      members{node.members()},
      table{artillery::chains::status_of(node)},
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
  if (!table.chains.empty()) {
    const auto is_listed = [this](const auto& each) { return lists_node(each.view, status.id); };
    return std::ranges::any_of(table.chains, is_listed) ? "" : "this agent is not a replica of any chain";
  }
  if (status.replica.role == role::learner) return "this agent is still copying the data";
  if (is_replica_of_own_chain()) return {};
  return "this agent is not a replica of the chain: see `artillery chain status`";
}

bool node_facts::is_replica_of_own_chain() const {
  return status.replica.role != artillery::replication::role::none &&
         std::ranges::any_of(chain.replicas, [this](const auto& one) { return one.id == status.replica.self; });
}

std::string node_facts::why_not_in_place(const artillery::node& node) const {
  if (status.expect == 0) return {};
  const bool has_own_chain = table.chains.empty() || chain.epoch != 0;
  // A view may still list the former process of this node.
  const bool is_spare = !lists_node(chain, status.id) && present(chain.replicas) >= status.expect &&
                        status.replica.role != artillery::replication::role::learner;
  if (has_own_chain && !is_spare && !is_replica_of_own_chain())
    return std::string{"this agent is not a replica of the "} + (table.chains.empty() ? "chain" : "root") + " yet";
  if (table.chains.empty()) return {};
  std::map<std::string, std::uint64_t> epochs;  // of this process's replicas
  node.visit_metrics([&epochs](const artillery::metric& one) {
    if (one.name == "chains.replica.epoch") epochs[std::string{one.label_value}] = one.value;
  });
  for (std::size_t i = 0; i < table.chains.size(); ++i) {
    const artillery::chains::chain_status& each = table.chains[i];
    const bool serves = lists_node(each.view, status.id) && epochs[std::to_string(i)] == each.view.epoch;
    if (!serves && std::ranges::count(each.wanted, status.id) != 0)
      return "this agent is not a replica of chain " + std::to_string(i) + " yet";
  }
  return {};
}

std::size_t node_facts::present(const std::vector<artillery::replication::member>& nodes) const {
  using artillery::membership::member_state;
  return static_cast<std::size_t>(std::ranges::count_if(nodes, [this](const auto& one) {
    const auto found = std::ranges::lower_bound(members, one.id.node, {}, &artillery::membership::member::id);
    return found != members.end() && found->id == one.id.node &&
           (found->state == member_state::alive || found->state == member_state::suspect);
  }));
}

}  // namespace artillery::admin::http
