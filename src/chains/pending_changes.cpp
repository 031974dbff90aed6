#include "chains/pending_changes.hpp"

#include <algorithm>
#include <set>
#include <vector>

#include "chains/knobs.hpp"
#include "chains/mutant.hpp"
#include "chains/placement/placement.hpp"
#include "chains/rebuild/rebuild_checks.hpp"
#include "node/diagnosis/findings.hpp"

namespace artillery::chains {

namespace {

std::string explain_stall(stall_cause cause, const host_list::host& node) {
  if (node.tag.is_cut_off) return "it cannot reach the placement table";
  switch (cause) {
    case stall_cause::no_request: return "its request to join does not arrive at the shard's tail";
    case stall_cause::unreachable: return "the shard's tail cannot connect to " + to_string(node.reached_at);
    case stall_cause::not_caught_up: return "it does not catch up with the writes";
    case stall_cause::copy_stopped: break;
  }
  return "its copy stops, or starts over again and again";
}

/// A shard keeps the place of a node that is absent, or cannot take its copy now. Nothing moves meanwhile.
bool is_awaited(const node_id& node, const replication::view& chain, const table_rows& table, const host_list& hosts) {
  const auto row = table.nodes.find(node);
  if (hosts.is_leaving(node) || (row != table.nodes.end() && row->second.is_draining)) return false;
  return !hosts.is_present(node) ||
         (!has_replica_at(chain, node) && hosts.find(node)->tag.fitness >= host_fitness::cannot_join);
}

}  // namespace

std::string explain_shortage(const space_shortage& lacking) {
  return "no disk has room for " + std::to_string(lacking.copies) +
         (lacking.copies == 1 ? " copy, which needs" : " copies, which need") + " about " +
         in_mebibytes(lacking.bytes) +
         " more. Start another node, free disk space, or lower the number of copies with `artillery resize N`";
}

std::string pending_changes(const settings& own, const table_rows& table, const host_list& hosts, time_point now) {
  if (table.views.size() < own.count) return "the shards are not bootstrapped yet";
  if (mutant(chains_mutation::settles_early)) return {};
  const auto must_go = [&](const node_id& each) {
    const auto row = table.nodes.find(each);
    return !hosts.is_present(each) || (row != table.nodes.end() && row->second.is_draining);
  };
  std::size_t lacking = 0;
  std::size_t moving = 0;
  std::size_t heads = 0;
  std::size_t waiting = 0;
  std::set<node_id> awaited;
  for (const auto& [chain, row] : table.views) {
    const wanted_row& wanted = table.wanted_of(chain);
    std::vector<node_id> absent = wanted.nodes;
    std::erase_if(absent, [&](const node_id& each) { return !is_awaited(each, row.view, table, hosts); });
    if (!absent.empty() && row.view.learners.empty()) {
      ++waiting;
      awaited.insert(absent.begin(), absent.end());
    } else if (row.view.replicas.size() < table.cluster.copies) {
      ++lacking;
    } else if (wanted.nodes.size() != table.cluster.copies || !is_in_place(row.view, wanted) ||
               std::ranges::any_of(wanted.nodes, must_go)) {
      ++moving;
    } else if (row.view.replicas.front().id.node != wanted.nodes.front()) {
      ++heads;
    }
  }
  std::string text;
  const auto add = [&](std::size_t count, const std::string& what) {
    if (count != 0)
      text += (text.empty() ? "" : "; ") + what + ' ' + std::to_string(count) + " of " + std::to_string(own.count) +
              " shards";
  };
  add(waiting, "waiting for " + name_nodes(awaited, hosts) + " in");
  add(lacking, "adding replicas to");
  add(moving, "moving or dropping replicas of");
  add(heads, "changing the head of");
  const placement loads{table, hosts, now - own.replace_after, now - knobs::unfit_patience.value()};
  if (const space_shortage lacking_space = loads.shortage(); lacking_space.copies != 0)
    text += "; " + explain_shortage(lacking_space);
  if (!text.empty()) return text;
  for (const auto& [id, each] : hosts.all()) {
    const bool joins = each.tag.cluster == table.cluster.id || (each.tag.cluster == 0 && !table.cluster.is_alone);
    if (each.is_present && joins && !table.nodes.contains(id)) return "adding the node " + hosts.name_of(id);
  }
  return loads.next_move() ? "balancing the replicas" : "";
}

void examine_stalls(const table_rows& table, const host_list& hosts, std::vector<finding>& into) {
  const disk_room room{table};
  for (const auto& [id, row] : table.nodes) {
    for (const auto& [chain, cause] : row.stalls) {
      if (!hosts.is_present(id) || row.is_draining || has_replica_at(table.view_of(chain), id)) continue;
      const std::uint64_t needed = room.needed(row, chains_wanted_at(table, id), chain);
      const std::uint64_t free = row.free_bytes.value_or(needed);
      const std::string why =
          free < needed ? "its disk has " + in_mebibytes(free) + " free, and the replica needs " + in_mebibytes(needed)
                        : explain_stall(cause, hosts.all().at(id));
      const bool waits = table.wanted_of(chain).has(id);
      detail::finding_sink{into, {}, chain}.add(
          finding_code::move_stalled,
          "the move of shard " + std::to_string(chain) + " to " + hosts.name_of(id) +
              (waits ? " makes no progress: " : " was abandoned: ") + why,
          std::string{"Check the ports, the disk and the status of that node"} +
              (waits ? ", or start another node" : ". It is tried again later, or when it restarts"));
    }
  }
}

}  // namespace artillery::chains
