#include "chains/resize_checks.hpp"

#include <algorithm>
#include <set>

#include "artillery/error.hpp"
#include "chains/placement/planner.hpp"
#include "chains/rebuild/rebuild_checks.hpp"

namespace artillery::chains {

resize_refusal check_resize(std::size_t copies, const settings& own, const table_rows& table, const host_list& hosts) {
  if (table.views.size() < own.count)
    return {errc::not_serving, "the shards are not bootstrapped yet. `artillery status` shows what they wait for"};
  std::set<node_id> older;
  std::size_t available = 0;
  std::size_t replicas_min = own.replicas_min;
  for (const auto& [id, each] : hosts.all()) {
    const auto row = table.nodes.find(id);
    const bool is_known = row != table.nodes.end();
    const bool is_drained = is_known && row->second.is_draining;
    // Nodes beside a single one read its table only after the resize.
    if (each.tag.cluster != table.cluster.id && each.tag.cluster != 0) continue;
    if (each.is_older && (each.runs || (is_known && !is_drained))) older.insert(id);
    if (!each.is_present) continue;
    if (!is_drained) ++available;
    if (is_known) replicas_min = std::max(replicas_min, row->second.replicas_min);
  }
  if (!older.empty())
    return {errc::unsupported_version, "these nodes run a release that cannot resize: " + name_nodes(older, hosts) +
                                           ". Upgrade them, or drain and stop them"};
  if (copies < replicas_min) {
    return {errc::invalid_argument, "the size is " + std::to_string(copies) + ", but `replicas_min` is " +
                                        std::to_string(replicas_min) +
                                        ", so no write could succeed. Lower it at all nodes first"};
  }
  const std::size_t needed = nodes_needed(own.count, copies);
  if (available >= needed || copies == table.cluster.copies) return {};
  return {errc::invalid_argument,
          "too few nodes: " + std::to_string(own.count) + " shards with " + std::to_string(copies) + " copies need " +
              std::to_string(needed) + ", and " + std::to_string(available) +
              " are present and not drained. Start more nodes first, with the same `chains` and `expect` 2 or more"};
}

}  // namespace artillery::chains
