#include "chains/rebuild/rebuild_checks.hpp"

#include <algorithm>

#include "artillery/error.hpp"
#include "chains/mutant.hpp"
#include "node/root_tags.hpp"

namespace artillery::chains {

namespace {

using retry = rebuild_objection::retry;

bool is_of_cluster(std::uint64_t table, std::uint64_t newest) noexcept {
  return table == 0 || table == newest || detail::is_rebuilt_from(newest, table);
}

std::optional<rebuild_objection> objection_to_table(const census& found, const settings& own) {
  if (!found.table && own.has_root) return std::nullopt;
  if (!found.table)
    return {{errc::timed_out, "the placement table does not answer: " + found.table_problem +
                                  ". Start etcd first, even if it is empty"}};
  const cluster_row& cluster = found.table->cluster;
  if (!found.table->unreadable.empty())
    return {
        {errc::table_mismatch,
         "the placement table has rows of a later release or another program. Upgrade this node, or use an empty table",
         retry::never}};
  if (is_of_cluster(cluster.id, found.newest_identity()) && (cluster.id == 0 || cluster.count == own.count))
    return std::nullopt;
  return {
      {errc::table_mismatch,
       "the placement table belongs to another cluster. Restart the nodes with their own table, or with an empty one",
       retry::never}};
}

std::optional<rebuild_objection> objection_to_node(const inventory& node, const std::string& name, const census& found,
                                                   const settings& own) {
  if (!found.table && node.seen)
    return {{errc::table_mismatch,
             "the root answers " + name +
                 ", but not this node. Repair the network, or rebuild the placement table at that node"}};
  // With a root, nodes join the one that has the rebuilt table.
  if (!own.has_root && found.table && node.seen != seen_table{found.table->cluster.id, found.source}) {
    return {{errc::table_mismatch,
             name + (node.seen ? " reads another placement table than this node" : " cannot read the placement table") +
                 ". Give all nodes the same authority and prefix, and check their network"}};
  }
  for (const auto& [chain, copy] : node.copies) {
    const std::string subject = "the replica of shard " + std::to_string(chain) + " at " + name;
    if (copy.has_failed) {
      return {{errc::last_copy, subject +
                                    " cannot be read, and may be the most complete copy. Repair it, or restart that "
                                    "node without its directory chains/" +
                                    std::to_string(chain)}};
    }
    if (!copy.is_read)
      return {{errc::timed_out, subject + " still reads its directory. Try again", retry::until_timeout}};
  }
  return std::nullopt;
}

std::optional<rebuild_objection> objection_to_new_root(const rebuild_options& how, const step& at) {
  const detail::root_state& root = at.facts.root;
  if (!at.settings.hosts_replicas)
    return {{errc::not_serving,
             "the root does not answer, and a node with `expect` 0 cannot hold it. Rebuild the placement table at "
             "another node"}};
  if (!root.is_lost && !root.is_divided)
    return {{errc::timed_out,
             "the root does not answer, but its voters and a replica are present. Wait for it, or see their status"}};
  if (root.may_lack_key && !how.ignores_other_keys) {
    return {{errc::unknown_key,
             "nodes with other keys run, and may be the missing voters of the root. Install the same key at all. If "
             "they belong to other clusters, add --other-clusters",
             retry::never}};
  }
  return std::nullopt;
}

/// Whether each chain has its view, or a running node with the copy that an earlier rebuild has chosen.
bool has_all_sources(const table_rows& table, const census& found) {
  for (std::size_t chain = 0; chain < table.sources.size(); ++chain) {
    if (table.views.contains(chain)) continue;
    const auto holder = found.nodes.find(table.sources[chain].nodes.front());
    if (holder == found.nodes.end()) return false;
    const auto& copies = holder->second.copies;
    if (is_fuller(table.sources[chain].last, copies.contains(chain) ? copies.at(chain).last : replication::version{}))
      return false;
  }
  return true;
}

}  // namespace

std::uint64_t census::newest_identity() const noexcept {
  std::uint64_t newest = 0;
  for (const auto& [id, node] : nodes) {
    if (newest == 0 || detail::is_rebuilt_from(node.cluster, newest)) newest = node.cluster;
  }
  return table && detail::is_rebuilt_from(table->cluster.id, newest) ? table->cluster.id : newest;
}

std::optional<rebuild_objection> objection_to_nodes(const census& found, const host_list& hosts, const settings& own) {
  if (!found.older.empty())
    return {{errc::unsupported_version,
             "these nodes run a release that cannot rebuild a table: " + name_nodes(found.older, hosts) +
                 ". Upgrade them first",
             retry::never}};
  if (!found.silent.empty())
    return {{errc::timed_out, "these nodes do not answer, and may have the most complete copies: " +
                                  name_nodes(found.silent, hosts) + ". Start or reconnect them, and try again"}};
  const std::uint64_t newest = found.newest_identity();
  if (newest == 0)
    return {{errc::not_serving,
             "no running node was part of a cluster. Start the nodes that hold the data. If all of them are lost, "
             "start a new cluster with empty directories, or restore a backup"}};
  std::set<node_id> ours;
  std::set<node_id> foreign;
  for (const auto& [id, node] : found.nodes) (is_of_cluster(node.cluster, newest) ? ours : foreign).insert(id);
  if (!foreign.empty()) {
    return {{errc::table_mismatch,
             "the directories of " + name_nodes(foreign, hosts) + " belong to another cluster than those of " +
                 name_nodes(ours, hosts) + ". Stop the nodes whose data you do not need",
             retry::never}};
  }
  if (auto objection = objection_to_table(found, own)) return objection;
  for (const auto& [id, node] : found.nodes) {
    if (auto objection = objection_to_node(node, hosts.name_of(id), found, own)) return objection;
  }
  return std::nullopt;
}

std::optional<rebuild_objection> objection_to_loss(const census& found, const rebuild_options& how, const step& at) {
  if (!found.table) return objection_to_new_root(how, at);
  const table_rows& table = *found.table;
  const auto is_behind = [&](const auto& each) {
    return detail::is_rebuilt_from(table.cluster.id, each.second.cluster);
  };
  const bool are_joining = table.cluster.source == found.source && std::ranges::any_of(found.nodes, is_behind);
  const auto shows_loss = [&](const auto& each) {
    const inventory& node = each.second;
    if (node.cluster == 0 || (are_joining && is_behind(each))) return false;
    return node.has_halted || (node.has_divided_root && !are_joining);
  };
  if (std::ranges::any_of(found.nodes, shows_loss) || !has_all_sources(table, found) ||
      mutant(chains_mutation::rebuilds_intact))
    return std::nullopt;
  if (are_joining || !table.sources.empty())
    return {{errc::already_running,
             "the placement table has been rebuilt, and the nodes are joining it. Wait for them, or see the status of "
             "each node that does not join",
             retry::never}};
  return {{errc::chain_in_use,
           "the placement table is intact: it answers, and no node has stopped its shards. For other problems, see "
           "`artillery status`",
           retry::never}};
}

std::optional<rebuild_objection> objection_to_backups(const census& found, const host_list& hosts) {
  std::set<node_id> restored;
  for (const auto& [id, node] : found.nodes) {
    const host_list::host* const host = hosts.find(id);
    if (node.cluster == 0 && host != nullptr && host->tag.backup != 0) restored.insert(id);
  }
  if (restored.empty()) return std::nullopt;
  return {{errc::table_mismatch,
           "these nodes were restored from a backup, and are no part of this cluster: " + name_nodes(restored, hosts) +
               ". Stop them, and try again. To use the backup instead, restore it into a new cluster",
           retry::never}};
}

std::string name_nodes(const std::set<node_id>& nodes, const host_list& hosts) {
  constexpr std::size_t named_max = 16;
  std::string names;
  std::size_t count = 0;
  for (const node_id& each : nodes) {
    if (++count <= named_max) names += (count == 1 ? "" : ", ") + hosts.name_of(each);
  }
  return count > named_max ? names + " and " + std::to_string(count - named_max) + " more" : names;
}

}  // namespace artillery::chains
