#include "node/procedures/chain_conflicts.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "node/diagnosis/advice.hpp"

namespace artillery::detail {

namespace {

/// Returns why no chain can be founded with this list, as far as this node knows. No value if one can.
std::optional<chain_conflict::reason> why_dead(const chain_list& list, const replica_table& table) {
  std::optional<chain_conflict::reason> why;
  for (const std::uint64_t incarnation : list) {
    const node_run* one = table.find(incarnation);
    // All nodes must vote for it. A node that is gone before the chain is founded is missing, whatever it confirmed.
    if (one == nullptr || !one->present)
      why = chain_conflict::reason::member_lost;
    else if (!one->confirmed.empty() && one->confirmed != list)
      return chain_conflict::reason::contradiction;
  }
  return why;
}

/// Returns the nodes on these lists that are gone, or run as another process, as far as this node knows their ids.
std::vector<node_id> lost_of(const std::vector<chain_list>& lists, const replica_table& table,
                             const chain_choice& own) {
  std::vector<node_id> lost;
  for (const chain_list& list : lists) {
    for (const std::uint64_t incarnation : list) {
      const node_run* const one = table.find(incarnation);
      if (one != nullptr && !one->present) lost.push_back(one->who.id.node);
      if (one != nullptr) continue;
      for (const replication::replica_id& each : own.confirmed) {
        if (each.incarnation == incarnation) lost.push_back(each.node);
      }
    }
  }
  std::sort(lost.begin(), lost.end());
  lost.erase(std::unique(lost.begin(), lost.end()), lost.end());
  return lost;
}

std::optional<chain_conflict> find_conflict_of_lists(const replica_table& table, const chain_choice& own) {
  std::vector<chain_list> held = table.lists();
  std::erase_if(held, [&](const chain_list& list) {
    return std::ranges::none_of(table.runs(),
                                [&](const node_run& one) { return one.present && one.confirmed == list; });
  });
  if (held.empty()) return std::nullopt;
  auto why = chain_conflict::reason::member_lost;
  for (const chain_list& list : held) {
    const auto dead = why_dead(list, table);
    if (!dead) return std::nullopt;  // this list can still be founded
    if (*dead == chain_conflict::reason::contradiction) why = *dead;
  }
  std::vector<node_id> nodes = table.present_nodes(
      [&](const node_run& one) { return std::find(held.begin(), held.end(), one.confirmed) != held.end(); });
  const std::vector<node_id> lost = lost_of(held, table, own);
  const std::string begin = (nodes.size() == 1 ? "the node " : "the nodes ") + table.names_of(nodes) +
                            (nodes.size() == 1 ? " has confirmed " : " have confirmed ");
  std::string explanation =
      why == chain_conflict::reason::contradiction
          ? begin +
                "contradictory lists of replicas, so no chain can be bootstrapped with any of these lists; stop all of "
                "these nodes and start them again"
          : begin + "a list of replicas, but " + (lost.empty() ? "another node" : table.names_of(lost)) +
                " of that list left, failed or was restarted before the chain was bootstrapped; if only its network is "
                "broken, repair that, otherwise stop all of these nodes and start them again";
  return chain_conflict{why, std::move(nodes), std::move(explanation)};
}

std::optional<chain_conflict> find_conflict_of_backups(const replica_table& table, const chain_choice& own) {
  constexpr auto why = chain_conflict::reason::backup_unused;
  const std::vector<std::uint64_t> all = table.chains();
  if (own.is_unused_backup && !all.empty()) {
    std::vector<node_id> nodes = table.present_nodes([](const node_run& one) { return one.genesis != 0; });
    std::string explanation =
        "this node was restored from a backup to bootstrap a new chain, but the cluster already has one, of " +
        table.names_of(nodes) +
        "; this node takes no part in it. To use the backup, stop the nodes of the other chain, and start them again "
        "with empty directories (and empty state machines, if any), or give the new chain another cluster name. To use "
        "the other chain, start this node "
        "with an empty directory (and an empty state machine, if any)";
    return chain_conflict{why, std::move(nodes), std::move(explanation)};
  }
  if (own.belongs || !own.confirmed.empty() || !all.empty() || !table.have_other_backups()) return std::nullopt;
  std::vector<node_id> nodes;
  for (const node_run* one : table.restored_nodes()) nodes.push_back(one->who.id.node);
  std::string explanation =
      "the nodes " + table.names_of(nodes) +
      " were restored from different backups, so no chain is bootstrapped; keep the node with the backup that you "
      "need, and start the others again with empty directories (and empty state machines, if any)";
  return chain_conflict{why, std::move(nodes), std::move(explanation)};
}

}  // namespace

std::optional<chain_conflict> find_chain_conflict(const replica_table& table, const chain_choice& own) {
  const std::vector<std::uint64_t> all = table.chains();
  if (auto unused = find_conflict_of_backups(table, own)) return unused;
  if (own.is_bound && !all.empty() && std::find(all.begin(), all.end(), own.chain) == all.end()) {
    std::vector<node_id> others = table.present_nodes([](const node_run& one) { return one.genesis != 0; });
    std::string explanation = explain_other_chain(table.names_of(others));
    return chain_conflict{chain_conflict::reason::two_chains, std::move(others), std::move(explanation)};
  }
  if (!own.belongs && all.size() == 1 && std::find(own.left.begin(), own.left.end(), all.front()) != own.left.end()) {
    std::vector<node_id> others = table.present_nodes([](const node_run& one) { return one.genesis != 0; });
    std::string explanation = explain_left_chain(table.names_of(others));
    return chain_conflict{chain_conflict::reason::two_chains, std::move(others), std::move(explanation)};
  }
  if (all.size() < 2) return own.chain ? std::nullopt : find_conflict_of_lists(table, own);
  std::string explanation =
      "there are " + std::string{all.size() == 2 ? "two" : std::to_string(all.size())} + " chains";
  for (const std::uint64_t genesis : all) {
    explanation +=
        (genesis == all.front() ? ", one of " : ", and one of ") +
        table.names_of(table.present_nodes([genesis](const node_run& one) { return one.genesis == genesis; }));
    if (genesis == own.chain) explanation += " (used here)";
  }
  explanation +=
      ", and each has data of its own. After a recovery, this ends within seconds, unless nodes run release 0.4 or "
      "older. Other causes: the nodes could not reach each other at the bootstrap, or began as single-node clusters. "
      "If it lasts, keep the chain whose data you need, stop the nodes of the other one, and start them again with no "
      "directory or an empty one. To keep their data, first run `artillery backup FILE --dir DIRECTORY`";
  return chain_conflict{chain_conflict::reason::two_chains,
                        table.present_nodes([](const node_run& one) { return one.genesis != 0; }),
                        std::move(explanation)};
}

}  // namespace artillery::detail
