#include "node/diagnosis/status_report.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "node/chain_role.hpp"
#include "node/chain_tags.hpp"
#include "node/diagnosis/log_copies.hpp"
#include "node/diagnosis/node_findings.hpp"
#include "node/diagnosis/pending_changes.hpp"
#include "node/diagnosis/replica_findings.hpp"
#include "node/diagnosis/status_texts.hpp"
#include "node/node_step.hpp"
#include "node/procedures/size_keeper.hpp"

namespace artillery::detail {

namespace {

/// A problem of the root is the cause of all outages of the data chains, unless this node has halted them.
void add_data_chains(const data_chains_health& chains, node_status& status) {
  std::vector<finding>& all = status.health.findings;
  const bool has_halted = chains.state == chain_state::conflict;
  const bool has_root = status.chain == chain_state::formed;
  if (has_root || has_halted) status.chain = chains.state;
  // What a root has set aside are rows of the lost table, and no objects.
  for (finding& each : all) {
    if (each.code != finding_code::data_set_aside || !chains.is_table_rebuilt) continue;
    each.severity = finding_severity::notice;
    each.remedy = "The placement table was rebuilt, so this data of the root is not needed: remove its directory";
  }
  for (const finding& each : chains.findings) {
    if (each.code == finding_code::table_mismatch)
      all.insert(all.begin(), each);
    else if (has_root || field_of(each.code) != status_field::chain)
      all.push_back(each);
  }
}

/// A node that misses its chain advises a recovery as the last resort. If this node reaches a majority, that is wrong.
void correct_advice(const examined_node& node, finding& remote) {
  const bool misses_chain = remote.code == finding_code::no_majority || remote.code == finding_code::no_chain;
  if (!misses_chain || !remote.cause.contains("`artillery recover`") || node.lives.is_of_other_chain(remote.node))
    return;
  if (!node.has_chain() || node.facts.is_private || !has_majority(node.chain, node.lives)) return;
  remote.cause = "this node does not reach a majority of the voters, although they run";
  remote.remedy = "If this lasts, check the network of that host, and see the status there";
}

/// Leaves out what this node knows already. Each node reports an outage of its chain, and one report is enough.
void add_remote(const examined_node& node, std::vector<finding>& all) {
  const std::size_t own = all.size();
  for (const finding& each : node.report.remote) {
    // The other nodes wait for the resize that `private_chain` advises.
    const bool waits = each.code == finding_code::no_chain || each.code == finding_code::table_unavailable;
    if (waits && node.facts.is_private && node.has_chain()) continue;
    if (each.chain && *each.chain >= node.settings.chains) continue;  // of a member with other settings
    const auto is_same = [&each](const finding& known) {
      return known.code == each.code && known.chain == each.chain &&
             (known.node == each.node || field_of(each.code) == status_field::chain);
    };
    const auto lacks_copies = [&each](const finding& known) {
      return known.chain == each.chain &&
             (known.code == finding_code::copies_missing || known.code == finding_code::single_copy);
    };
    if (std::ranges::any_of(std::span{all}.first(own), is_same)) continue;
    // The other node knows `replicas_min`, but its count may be wrong. So this node must miss a copy, too.
    const bool refuses = each.code == finding_code::too_few_replicas && std::ranges::any_of(all, lacks_copies);
    correct_advice(node, all.emplace_back(each));
    if (refuses) all.back().stops_writes = true;
    // A node that stays out, such as a restored one, does not endanger this chain.
    if (each.code == finding_code::chain_conflict && node.has_chain() && node.lives.genesis_of(each.node) == 0)
      all.back().severity = finding_severity::warning;
  }
}

finding* find_broken_machine(std::vector<finding>& all, const node_id& at) {
  const auto found = std::ranges::find_if(all, [&at](const finding& each) {
    return each.node == at &&
           (each.code == finding_code::state_machine_failed || each.code == finding_code::state_machine_stalled);
  });
  return found == all.end() ? nullptr : &*found;
}

/// The figures do not show that a state machine has failed or stalled. Its node's findings, or this node's log, do.
void add_other_logs(const examined_node& node, node_status& status) {
  std::vector<finding>& all = status.health.findings;
  if (node.facts.log) {
    for (const replication::machine_status& each : node.facts.log->others) {
      if (is_broken(each.state) && find_broken_machine(all, each.node) == nullptr)
        all.push_back(broken_machine_finding(each, node.lives.name_of(each.node)));
    }
  }
  for (replica_figures& each : status.replicas) {
    if (!each.machine) continue;
    const bool lacks_copy = each.role != replication::role::none && is_incomplete(each.machine);
    if (finding* const broken = find_broken_machine(all, each.id)) {
      if (lacks_copy) broken->forbids_stop = true;
      each.machine = broken->code == finding_code::state_machine_failed ? replication::machine_state::failed
                                                                        : replication::machine_state::stalled;
    } else if (lacks_copy && each.id != status.id) {
      all.push_back(make_finding(finding_code::log_incomplete, each.id,
                                 explain_incomplete_machine(node.lives.name_of(each.id), *each.machine)));
    }
  }
  const auto is_down = [&all](const replication::member& each) {
    const auto lacks_copy = [&](const finding& one) {
      return one.node == each.id.node && one.code == finding_code::log_unavailable;
    };
    return find_broken_machine(all, each.id.node) != nullptr || std::ranges::any_of(all, lacks_copy);
  };
  const auto is_failed = [&all](const replication::member& each) {
    return find_broken_machine(all, each.id.node) != nullptr;
  };
  if (node.has_chain() && std::ranges::all_of(node.chain.replicas, is_down) &&
      std::ranges::any_of(node.chain.replicas, is_failed))
    all.push_back(make_finding(finding_code::log_unavailable, {},
                               "the state machines of all replicas have failed or stalled, or lack a copy, so no entry "
                               "of the replicated log is applied"));
}

void add_size(const examined_node& node, const replication::chain_size& size, node_status& status) {
  const data_chains_health& many = node.facts.chains;
  status.size = many.copies != 0 ? many.copies : node.size;
  status.root_size = node.settings.chains != 0 && node.settings.has_own_chain ? node.size : 0;
  status.is_resized = many.copies != 0 ? many.is_resized : size.serial != 0;
  const std::string own = describe_pending(node.settings, size, node.chain, node.lives, node.report.pending);
  status.pending_changes = own + (own.empty() || many.pending_changes.empty() ? "" : "; ") + many.pending_changes;
}

/// An empty node that waits to join a running cluster is not ready, but no data or service is at risk.
void excuse_newcomer(const examined_node& node, std::vector<finding>& all) {
  const node_facts& facts = node.facts;
  const auto has_chain = [&](const node_id& who) {
    return node.lives.genesis_of(who) != 0 || node.lives.expect_of(who) == 1;
  };
  const bool is_empty = facts.votes.voted_genesis == 0 && facts.replica.last == 0 && facts.chains.table == 0;
  if (!node.settings.has_replica() || !is_empty || std::ranges::none_of(node.lives.others(), has_chain)) return;
  for (finding& each : all) {
    if (each.code == finding_code::no_chain || each.code == finding_code::table_unavailable ||
        each.code == finding_code::chains_not_formed)
      each.severity = finding_severity::warning;
  }
}

void add_node_names(const std::vector<membership::member>& members, std::vector<finding>& all) {
  for (finding& each : all) {
    if (each.node.is_none()) continue;
    const auto known = std::ranges::find(members, each.node, &membership::member::id);
    if (known != members.end()) each.node_name = known->name;
  }
}

}  // namespace

std::optional<replication::view> served_view(const node_report& report, const node_facts& facts) {
  const replication::view& own = facts.replica.view;
  const replication::view& known = own.epoch > facts.client_view.epoch ? own : facts.client_view;
  return report.is_serving && known.epoch != 0 ? std::optional{known} : std::nullopt;
}

node_status status_while_down(const node_id& self, const std::string& why) {
  node_status status;
  status.health.findings.push_back(make_finding(finding_code::not_running, self, why));
  status.chain_remark = remark_in(status.health, status_field::chain);
  status.stop_remark = status.write_remark = "the node is not running";
  return status;
}

node_status status_of(const node_settings& settings, const node_report& of_core, const node_facts& facts) {
  chain_lives lives{
      facts.members, {settings.id, facts.replica.self.incarnation}, facts.key_mismatches, facts.votes.lost};
  // A node that needs no chain does not miss that of a former member, such as a short job.
  const bool has_outlived_chain = of_core.chain == chain_state::formed && is_chainless(settings, lives);
  const node_report report =
      has_outlived_chain
          ? node_report{.remark = "no member hosts a replica", .leave_remark = {}, .remote = of_core.remote}
          : of_core;
  node_status status;
  status.id = settings.id;
  status.name = settings.name;
  status.cluster = settings.cluster;
  status.expect = settings.expect;
  status.chain = report.chain;
  status.replica = facts.replica;
  status.replicas = report.replicas;
  status.members =
      static_cast<std::size_t>(std::ranges::count_if(facts.members, is_present, &membership::member::state));
  const replication::view chain = served_view(report, facts).value_or(replication::view{});
  // The replica does not know the newest view if the voters do not answer it.
  if (!facts.replica.disk_failed && facts.replica.view.epoch != 0 && facts.replica.view.epoch < chain.epoch)
    status.replica.role = role_in(chain, facts.replica.self);
  // Other clusters on the same links matter only if this node misses nodes of its own.
  if ((status.chain == chain_state::waiting && !is_chainless(settings, lives)) ||
      (chain.epoch != 0 && !has_majority(chain, lives)))
    lives = lives_of(settings, facts);

  const replication::chain_size& size = newest_size(report.size, facts);
  const examined_node node{settings,
                           report,
                           facts,
                           status,
                           chain,
                           lives,
                           size.serial != 0
                               ? size.replicas
                               : unresized_size(settings, chain.epoch != 0 ? chain : facts.replica.view, lives)};
  add_size(node, size, status);
  status.health.findings = examine_node(node);
  add_data_chains(facts.chains, status);
  excuse_newcomer(node, status.health.findings);
  add_remote(node, status.health.findings);
  add_other_logs(node, status);
  add_node_names(facts.members, status.health.findings);
  render_texts(status, settings.has_own_chain && !node.has_chain() && facts.chains.state != chain_state::conflict);
  return status;
}

}  // namespace artillery::detail
