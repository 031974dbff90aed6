#include "node/diagnosis/slow_machines.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "replication/interface/slowness.hpp"

namespace artillery::detail {

namespace {

/// Puts in the present figures of this node's disk. Leaves this node out if `disk_remark` explains its problem.
std::vector<replica_figures> with_own_disk(std::vector<replica_figures> rows, const replication::replica_status& here) {
  auto own = std::ranges::find(rows, here.self.node, &replica_figures::id);
  if (own == rows.end()) own = rows.insert(own, replica_figures{.id = here.self.node, .role = here.role});
  own->disk = here.disk;
  own->is_disk_blocked = false;
  if (!here.disk_remark.empty()) rows.erase(own);
  return rows;
}

}  // namespace

bool has_slow_syncs(const replica_figures& of) {
  return of.disk.sync_time >= replication::slow_sync;
}

std::string explain_slow_machine(const replica_figures& of, const std::string& name) {
  if (!of.is_slow() && !of.disk.is_stalled && !of.is_disk_blocked) return {};
  if (of.is_disk_blocked)
    return "at " + name + ", the disk is full, hangs or has failed: the status there says what to do";
  const std::string outlook =
      of.role == replication::role::learner ? ". The node becomes a replica when it keeps up" : "";
  if (has_slow_syncs(of)) return "at " + name + ", the disk " + replication::describe_slow_disk(of.disk) + outlook;
  const auto late_ms = of.delay / std::chrono::milliseconds{1};
  return name + " is slow: it answers " + (late_ms == 0 ? "" : std::to_string(late_ms) + " ms ") +
         "later than the fastest replica. Check the load, the memory, the network and the disk of that host" + outlook;
}

std::vector<std::string> explain_slow_machines(const std::vector<replica_figures>& surveyed,
                                               const replication::replica_status& here, const chain_lives& lives) {
  std::vector<std::string> texts;
  for (const replica_figures& each : with_own_disk(surveyed, here)) {
    if (std::string text = explain_slow_machine(each, lives.name_of(each.id)); !text.empty())
      texts.push_back(std::move(text));
  }
  return texts;
}

std::string explain_awaited_learner(const replication::replica_status& here, const chain_lives& lives) {
  const auto found = std::ranges::find_if(here.learners, &replication::learner_status::slows_writes);
  return found == here.learners.end() ? "" : replication::describe_slowed_writes(lives.name_of(found->id.node));
}

std::string explain_slow_writes(const node_status& node, const replication::view& chain, const chain_lives& lives) {
  std::string all;
  for (replica_figures& each : with_own_disk(node.replicas, node.replica)) {
    if (!lists_node(chain.replicas, each.id)) continue;
    if (has_slow_syncs(each)) each.disk.is_slow = true;
    if (const std::string text = explain_slow_machine(each, lives.name_of(each.id)); !text.empty())
      all += (all.empty() ? "" : "; ") + text;
  }
  return all;
}

}  // namespace artillery::detail
