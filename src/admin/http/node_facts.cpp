#include "admin/http/node_facts.hpp"

#include <algorithm>
#include <set>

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
  if (!why_not_alive.empty()) return why_not_alive;
  if (is_leaving) return "the agent is leaving" + (status.leave_remark.empty() ? "" : ": " + status.leave_remark);
  if (status.membership.is_none())
    return "the agent is starting" + (status.chain_remark.empty() ? "" : ": " + status.chain_remark);
  const auto cause = std::ranges::find_if(status.health.findings, &finding::stops_calls);
  if (cause == status.health.findings.end()) return {};
  return cause->stops_writes ? status.write_remark : cause->text();
}

std::string node_facts::why_node_not_ready() const {
  if (is_leaving) return why_not_ready();
  std::set<std::size_t> stopped;
  for (const finding& each : status.health.findings) {
    // A chain that the table keeps from continuing has a finding of its own.
    if (!each.stops_calls() || each.code == finding_code::table_refuses_writes) continue;
    if (!each.chain) return why_not_ready();
    stopped.insert(*each.chain);
  }
  return stopped.size() < table.chains.size() ? "" : why_not_ready();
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

std::string node_facts::why_not_in_place() const {
  const std::vector<finding>& all = status.health.findings;
  for (const finding& each : all) {
    if (each.code != finding_code::replica_joining) continue;
    const auto has = [&](finding_code code) {
      return std::ranges::any_of(all, [&](const finding& one) { return one.code == code && one.chain == each.chain; });
    };
    if (!has(finding_code::chain_unavailable) || has(finding_code::replica_loading)) return each.text();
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
