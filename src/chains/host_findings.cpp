#include "chains/host_findings.hpp"

#include <algorithm>
#include <chrono>
#include <set>
#include <vector>

#include "chains/fuller_copy.hpp"
#include "chains/placement/placement.hpp"
#include "chains/placement/planner.hpp"
#include "chains/reports.hpp"
#include "node/diagnosis/findings.hpp"

namespace artillery::chains {

namespace {

/// A remedy lists at most this many commands of a kind. The next status lists the rest.
constexpr std::size_t advised_commands_max = 8;

/// Returns the commands that drain the absent nodes for which `is_meant` is true. They do not wait, since the replicas
/// may move only after the last one.
template <class Predicate>
std::string drain_commands(const status& known, Predicate is_meant) {
  std::string commands;
  std::size_t count = 0;
  for (const host_status& each : known.hosts) {
    if (each.is_present || each.is_leaving || each.is_draining || each.replicas == 0 || !is_meant(each.id) ||
        ++count > advised_commands_max)
      continue;
    commands += (count == 1 ? "`artillery drain " : ", `artillery drain ") + to_string(each.id) + " --no-wait`";
  }
  return commands;
}

/// Whether a shard has its only copies at this node and other absent ones.
bool has_last_copy(const status& known, const node_id& node) {
  return std::ranges::any_of(
      known.chains, [&](const chain_status& each) { return each.copies == 0 && has_replica_at(each.view, node); });
}

/// A drain gives up the data of an absent node, so it is no advice for the last copy.
std::string drain_commands(const status& known) {
  return drain_commands(known, [&known](const node_id& each) { return !has_last_copy(known, each); });
}

/// Names the first few nodes for which `holds` is true. Empty if there is none.
template <class Predicate>
std::string name_hosts(const status& known, Predicate holds) {
  std::string names;
  for (const host_status& each : known.hosts) {
    if (!holds(each) || names.size() >= 200) continue;
    names += (names.empty() ? "" : ", ") + (each.name.empty() ? to_short_string(each.id) : each.name);
    if (each.runs && !each.is_present && !each.is_leaving) names += " (it runs, but cannot hold replicas)";
  }
  return names;
}

bool is_missed(const host_status& node) noexcept {
  return !node.is_present && !node.is_leaving && node.replicas != 0;
}

void warn_of_too_few_nodes(std::size_t usable, std::size_t needed, status& into) {
  const std::string broken =
      name_hosts(into, [](const host_status& each) { return each.runs && !each.is_present && !each.is_leaving; });
  const std::string absent = name_hosts(into, [](const host_status& each) { return is_missed(each) && !each.runs; });
  const std::string remedy = !broken.empty()   ? "Repair " + broken + ", or start more nodes"
                             : !absent.empty() ? "Start " + absent + " again, or start more nodes"
                                               : "Start more nodes";
  detail::finding_sink{into.health.findings}.add(finding_code::too_few_nodes,
                                                 "too few nodes: all copies need " + std::to_string(needed) + ", and " +
                                                     std::to_string(usable) + (usable == 1 ? " is" : " are") +
                                                     " present and not drained",
                                                 remedy + advise_drain(into));
}

/// Each node measures the absence by itself, so the planner's time can differ a little.
std::string describe_countdown(const settings& own, const host_list& hosts, const status& known, time_point now) {
  time_point first = now;
  for (const host_status& each : known.hosts) {
    if (is_missed(each) && !has_last_copy(known, each.id)) first = std::min(first, hosts.absent_since(each.id));
  }
  const auto left = std::chrono::ceil<std::chrono::seconds>(own.replace_after - (now - first)).count();
  if (left <= 0) return "now";
  return left < 120 ? "in " + std::to_string(left) + " s" : "in about " + std::to_string((left + 30) / 60) + " min";
}

void warn_of_absent_nodes(const settings& own, const table_rows& table, const host_list& hosts, time_point now,
                          status& into) {
  const detail::finding_sink found{into.health.findings};
  const auto is_needed = [&into](const host_status& each) { return is_missed(each) && has_last_copy(into, each.id); };
  if (const std::string needed = name_hosts(into, is_needed); !needed.empty())
    found.add(finding_code::nodes_absent, "these nodes are absent, and have the only copies of some shards: " + needed,
              "Start them again, with their directories");
  const std::string absent =
      name_hosts(into, [&](const host_status& each) { return is_missed(each) && !is_needed(each); });
  if (absent.empty()) return;
  const std::string drains = drain_commands(into);
  if (drains.empty()) {
    found.add(finding_code::nodes_absent, "these nodes are absent and drained: " + absent,
              "Wait for their replicas to move");
  } else if (placement{table, hosts, now - own.replace_after}.is_frozen()) {
    found.add(finding_code::nodes_absent,
              "a third of the nodes or more are absent, so replicas move only for repairs: " + absent,
              "Start them, or give them up with " + drains);
  } else {
    found.add(finding_code::nodes_absent,
              "these nodes are absent, and are replaced " + describe_countdown(own, hosts, into, now) + ": " + absent,
              "Start them, or replace them at once with " + drains);
  }
}

/// One node that leaves is routine. If all of a shard do, no replica remains unless another node takes the data.
void warn_of_departures(const host_list& hosts, status& into) {
  const auto leaves = [&hosts](const replication::member& each) { return hosts.is_leaving(each.id.node); };
  const std::string names = name_chains(into, [&](const chain_status& each) {
    return into.copies > 1 && each.copies != 0 && std::ranges::all_of(each.view.replicas, leaves);
  });
  if (names.empty()) return;
  detail::finding_sink{into.health.findings}.add(
      finding_code::leaving, "all replicas of " + names + " are leaving",
      "Unless the whole cluster is meant to stop, let them run until other nodes have taken their copies");
  into.health.findings.back().severity = finding_severity::warning;
}

/// Returns a node that still reads its copy of the chain, or null.
const host_status* reader_of(std::size_t chain, const status& known, const survey_answers* answers) {
  if (answers == nullptr) return nullptr;
  const auto found = std::ranges::find_if(
      known.hosts, [&](const host_status& each) { return report_from(each.id, chain, *answers).is_reading; });
  return found == known.hosts.end() ? nullptr : &*found;
}

}  // namespace

std::string advise_drain(const status& known) {
  const auto has_room = [&known](const host_status& each) {
    return each.is_present && !each.is_draining && each.replicas < known.chains.size();
  };
  const std::string commands = drain_commands(known);
  if (commands.empty() || std::ranges::none_of(known.hosts, has_room)) return {};
  return ". To move the replicas of the absent nodes to the present ones, run " + commands;
}

/// A chain can be restarted only at a node that has a replica of it. A drain gives it one.
std::string advise_restart(const status& known, const host_list& hosts, const survey_answers* answers) {
  // Silence is no evidence of a loss: the trouble may be the network of this node.
  const auto is_silent = [&](const host_status& each) {
    return each.runs && !each.has_answered && has_last_copy(known, each.id);
  };
  if (answers != nullptr && std::ranges::any_of(known.hosts, is_silent))
    return "These nodes run, but have not answered: " + name_hosts(known, is_silent) +
           ". Check their load and the network, and see the status there";
  std::set<node_id> readers;
  std::set<node_id> lost;
  std::string restores;
  std::size_t count = 0;
  for (std::size_t i = 0; i < known.chains.size(); ++i) {
    const bool returns = answers != nullptr && returning_replica(i, known.chains[i].view, *answers);
    if (known.chains[i].copies != 0 || returns) continue;
    // To read a copy can take hours, and `recover` refuses meanwhile.
    if (const host_status* const reader = reader_of(i, known, answers)) {
      readers.insert(reader->id);
      continue;
    }
    if (++count > advised_commands_max) continue;
    const std::vector<node_id>& wanted = known.chains[i].wanted;
    if (std::ranges::none_of(wanted, [&](const node_id& each) { return hosts.is_present(each); }))
      lost.insert(wanted.begin(), wanted.end());
    restores += (count == 1 ? "`" : ", `") + ("artillery restore FILE --shard " + std::to_string(i)) + '`';
  }
  if (count == 0 && !readers.empty())
    return "Wait: copies are still being read at " +
           name_hosts(known, [&readers](const host_status& each) { return readers.contains(each.id); }) +
           ". If a node is stuck, stop it";
  if (count == 0) return "Wait: they restart from the disks of their nodes";
  const std::string drains = drain_commands(known, [&lost](const node_id& each) { return lost.contains(each); });
  return "Start the nodes that held the data, and wait for them. Only if it is lost for good, run " +
         (drains.empty() ? "" : drains + ", and then ") +
         "`artillery recover` at the node with the most complete copy; other nodes refuse. Without a copy, a shard "
         "begins empty. If a backup is newer than all copies, do not recover, but run " +
         restores;
}

void warn_of_placement(const settings& own, const table_rows& table, const host_list& hosts, time_point now,
                       status& into) {
  std::set<std::string> zones;
  std::size_t usable = 0;
  for (const host_status& each : into.hosts) {
    if (each.is_present && !each.is_draining) zones.insert(each.zone);
    if (each.is_present && !each.is_draining) ++usable;
  }
  if (const std::size_t needed = nodes_needed(own.count, into.copies); usable < needed) {
    warn_of_too_few_nodes(usable, needed, into);
  } else {
    warn_of_absent_nodes(own, table, hosts, now, into);
  }
  warn_of_departures(hosts, into);
  const detail::finding_sink found{into.health.findings};
  if (zones.size() > 1 && zones.contains("")) {
    found.add(finding_code::zones_insufficient, "some nodes lack the tag `zone`, and count as one more zone",
              "Set it at all nodes");
  } else if (zones.size() < into.copies && !zones.empty() && !zones.contains("")) {
    found.add(finding_code::zones_insufficient,
              "too few zones: the nodes are in " + std::to_string(zones.size()) + ", so some of a shard's " +
                  std::to_string(into.copies) + " copies share one",
              "Start nodes in more zones");
  }
}

}  // namespace artillery::chains
