#include "chains/diagnosis.hpp"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "artillery/replication/slots.hpp"
#include "chains/fuller_copy.hpp"
#include "chains/pending_changes.hpp"
#include "chains/placement/placement.hpp"
#include "chains/placement/planner.hpp"
#include "chains/rebuild/rebuild_checks.hpp"
#include "node/diagnosis/replica_findings.hpp"
#include "replication/views/next_view.hpp"

namespace artillery::chains {

namespace {

/// Names the first few chains for which `holds` is true. Empty if there is none.
template <class Predicate>
std::string name_chains(const status& known, Predicate holds) {
  constexpr std::size_t named_max = 8;
  std::string names;
  std::size_t count = 0;
  for (std::size_t i = 0; i < known.chains.size(); ++i) {
    if (holds(known.chains[i]) && ++count <= named_max) names += (count == 1 ? "" : ", ") + std::to_string(i);
  }
  if (count > named_max) names += " and " + std::to_string(count - named_max) + " more";
  return count == 0 ? names : (count == 1 ? "shard " : "shards ") + names;
}

/// A client that is no member does not know which nodes are present, and counts all replicas.
std::size_t copies_of(const replication::view& chain, const settings& own, const host_list& hosts) noexcept {
  const auto counts = [&](const replication::member& each) {
    return own.id.is_none() || hosts.is_present(each.id.node) || hosts.is_leaving(each.id.node);
  };
  return static_cast<std::size_t>(std::ranges::count_if(chain.replicas, counts));
}

void add_usage(const usage& part, usage& sum) noexcept {
  sum.objects += part.objects;
  sum.memory_bytes += part.memory_bytes;
  sum.disk_bytes += part.disk_bytes;
}

std::map<node_id, host_status> hosts_of(const table_rows& table, const host_list& hosts) {
  std::map<node_id, host_status> all;
  for (const auto& [id, row] : table.nodes) all[id] = {.id = id, .zone = row.zone, .is_draining = row.is_draining};
  for (const auto& [id, known] : hosts.all()) {
    if (known.is_present) all[id].zone = known.zone;
  }
  for (const auto& [chain, row] : table.views) {
    const std::vector<node_id>& wanted = table.wanted_of(chain).nodes;
    std::set<node_id> holders{wanted.begin(), wanted.end()};
    for (const auto* list : {&row.view.replicas, &row.view.learners}) {
      for (const replication::member& each : *list) holders.insert(each.id.node);
    }
    for (const node_id& each : holders) ++all[each].replicas;
    ++all[row.view.replicas.front().id.node].heads;
  }
  for (auto& [id, each] : all) {
    each.id = id;
    each.is_present = hosts.is_present(id);
    each.is_leaving = hosts.is_leaving(id);
    if (const host_list::host* const known = hosts.find(id)) {
      each.name = known->name;
      each.runs = known->runs;
    }
  }
  return all;
}

/// Only replicas of a chain's newest epoch count as its copies. Older answers of its replicas count as one.
void add_answers(const survey_answers& answers, const host_list& hosts, std::map<node_id, host_status>& all,
                 status& into) {
  std::vector<std::map<std::uint64_t, std::size_t>> serving(into.chains.size());
  std::map<std::size_t, std::vector<std::string>> blocked;
  for (const auto& [id, report] : answers) {
    const auto host = all.find(id);
    if (host == all.end()) continue;
    host->second.has_answered = true;
    for (const replica_report& each : report) {
      if (each.chain >= into.chains.size()) continue;
      add_usage(each.usage, host->second.usage);
      usage& largest = into.chains[each.chain].usage;
      if (each.usage.objects >= largest.objects) largest = each.usage;
      if (each.epoch >= into.chains[each.chain].view.epoch && each.epoch != 0) ++serving[each.chain][each.epoch];
      // The table may have got a later view since this answer.
      if (each.epoch != 0 && has_replica_at(into.chains[each.chain].view, id)) serving[each.chain].try_emplace(0, 1);
      if (each.is_disk_blocked && has_replica_at(into.chains[each.chain].view, id))
        blocked[each.chain].push_back(hosts.name_of(id));
      if (each.has_failed) {
        detail::finding_sink{into.health.findings, id, each.chain}.add(
            finding_code::replica_failed,
            "the replica of shard " + std::to_string(each.chain) + " at " + hosts.name_of(id) + " has ended",
            "see the status of that node");
      }
    }
  }
  for (std::size_t i = 0; i < serving.size(); ++i)
    into.chains[i].copies = serving[i].empty() ? 0 : serving[i].rbegin()->second;
  for (const auto& [chain, names] : blocked) {
    detail::finding_sink{into.health.findings, {}, chain}.add(
        finding_code::stop_unsafe, detail::explain_blocked_replicas(names, into.chains[chain].view.replicas.size()));
  }
}

std::string explain_founding(const settings& own, const table_rows& table, const host_list& hosts,
                             const status& known) {
  if (table.cluster.id == 0 && !hosts.other_data().empty()) return hosts.other_data().explain();
  const auto user = std::ranges::find_if(hosts.all(), [](const auto& each) { return each.second.tag.cluster != 0; });
  if (table.cluster.id == 0 && user != hosts.all().end() && user->first != own.id) {
    return "this node has found no shards in its placement table, and bootstraps none, since " +
           hosts.name_of(user->first) +
           " has some. If this lasts, give this node the same authority and prefix (--authority, --authority-prefix; "
           "in a program: chains::config::table), and a new directory";
  }
  const auto present = std::ranges::count_if(known.hosts, &host_status::is_present);
  const std::size_t needed = nodes_needed(own.count, known.copies);
  if (own.id.is_none() || std::cmp_greater_equal(present, needed)) return "the shards are not bootstrapped yet";
  return "waiting for more nodes: " + std::to_string(own.count) + " shards with " + std::to_string(known.copies) +
         " copies need " + std::to_string(needed) + ", and " + std::to_string(present) + " are present";
}

std::string explain_restoring(const status& known) {
  return "the cluster begins with a backup, and waits for the data of " +
         name_chains(known, [](const chain_status& each) { return each.view.epoch == 0; }) +
         ". Restore each part of the backup at one node, and start these nodes";
}

std::string explain_rebuilding(const table_rows& table, const host_list& hosts, const status& known) {
  std::set<node_id> holders;
  for (std::size_t chain = 0; chain < table.sources.size(); ++chain) {
    if (!table.views.contains(chain)) holders.insert(table.sources[chain].nodes.front());
  }
  return "the placement table was rebuilt, and waits for the data of " +
         name_chains(known, [](const chain_status& each) { return each.view.epoch == 0; }) + " at " +
         name_nodes(holders, hosts) + ". Start these nodes. Only if their data is lost, run `artillery recover` again";
}

void warn_of_outsiders(const table_rows& table, const host_list& hosts, time_point now, status& into) {
  constexpr duration joining_time = std::chrono::seconds{5};
  std::string names;
  for (const auto& [id, each] : hosts.all()) {
    if (each.is_present && each.tag.cluster != table.cluster.id && names.size() < 200)
      names += (names.empty() ? "" : ", ") + hosts.name_of(id);
  }
  // The findings of the root explain why nodes wait beside a single one.
  if (names.empty() || table.cluster.is_alone || now < hosts.changed_at() + joining_time) return;
  detail::finding_sink{into.health.findings}.add(
      finding_code::settings_differ, "these nodes do not read this placement table, and get no replicas: " + names,
      "See their status, and give them the same authority");
}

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

/// Follows the advice to start more nodes. Empty unless a drain would give some chain another replica.
std::string advise_drain(const status& known) {
  const auto has_room = [&known](const host_status& each) {
    return each.is_present && !each.is_draining && each.replicas < known.chains.size();
  };
  const std::string commands = drain_commands(known);
  if (commands.empty() || std::ranges::none_of(known.hosts, has_room)) return {};
  return ". To move the replicas of the absent nodes to the present ones, run " + commands;
}

/// A chain can be restarted only at a node that has a replica of it. A drain gives it one.
std::string advise_restart(const status& known, const host_list& hosts) {
  // Silence is no evidence of a loss: the trouble may be the network of this node.
  const auto is_silent = [&](const host_status& each) {
    return each.runs && !each.has_answered && has_last_copy(known, each.id);
  };
  if (std::ranges::any_of(known.hosts, &host_status::has_answered) && std::ranges::any_of(known.hosts, is_silent))
    return "These nodes run, but have not answered: " + name_hosts(known, is_silent) +
           ". Check their load and the network, and see the status there";
  std::set<node_id> lost;
  std::string restores;
  std::size_t count = 0;
  for (std::size_t i = 0; i < known.chains.size(); ++i) {
    if (known.chains[i].copies != 0 || ++count > advised_commands_max) continue;
    const std::vector<node_id>& wanted = known.chains[i].wanted;
    if (std::ranges::none_of(wanted, [&](const node_id& each) { return hosts.is_present(each); }))
      lost.insert(wanted.begin(), wanted.end());
    restores += (count == 1 ? "`" : ", `") + ("artillery restore FILE --shard " + std::to_string(i)) + '`';
  }
  const std::string drains = drain_commands(known, [&lost](const node_id& each) { return lost.contains(each); });
  return "Start the nodes that held the data, and wait for them. Only if it is lost for good, run " +
         (drains.empty() ? "" : drains + ", and then ") +
         "`artillery recover` at the node with the most complete copy; other nodes refuse. Without a copy, a shard "
         "begins empty. If a backup is newer than all copies, do not recover, but run " +
         restores;
}

/// Each affected chain gets a finding. The text names all of them, so that a status shows it once.
void examine_copies(const settings& own, const host_list& hosts, status& into) {
  // A replica that has missed a survey may still have its copy, and count for `replicas_min`.
  const auto judge = [&](const chain_status& each) {
    const std::size_t held = each.copies == 0 ? 0 : std::max(each.copies, copies_of(each.view, own, hosts));
    const auto code = detail::judge_copies(held, into.copies, own.replicas_min);
    return code || each.copies >= into.copies ? code : std::optional{finding_code::copies_missing};
  };
  const auto add = [&](finding_code code, const std::string& before, const std::string& after,
                       const std::string& remedy) {
    const auto is_affected = [&](const chain_status& each) { return judge(each) == code; };
    const std::string cause = before + name_chains(into, is_affected) + after;
    for (std::size_t i = 0; i < into.chains.size(); ++i) {
      if (is_affected(into.chains[i])) detail::finding_sink{into.health.findings, {}, i}.add(code, cause, remedy);
    }
  };
  add(finding_code::chain_unavailable, "no replica serves ", "", advise_restart(into, hosts));
  add(finding_code::too_few_replicas, "writes to ",
      " are refused, since `replicas_min` requires " + std::to_string(own.replicas_min) + " replicas",
      "start more nodes, or lower it (artillery agent --replicas-min)" + advise_drain(into));
  add(finding_code::single_copy, "there is only one copy of ", ", so new writes are lost with one node",
      "start the other nodes. To refuse such writes, set `replicas_min` to 2 (artillery agent --replicas-min)");
  add(finding_code::copies_missing, "fewer than " + std::to_string(into.copies) + " replicas serve ", "", "");
}

std::string why_not_to_stop(const status& known, std::size_t replicas_min) {
  if (known.copies == 1) return "each shard has only one copy";
  if (known.copies <= replicas_min)
    return "writes would stop: `replicas_min` is " + std::to_string(replicas_min) + ", and each shard has " +
           std::to_string(known.copies) + " copies";
  const std::string lacking = name_chains(known, [&](const chain_status& each) { return each.copies < known.copies; });
  return lacking.empty() ? lacking : "fewer than " + std::to_string(known.copies) + " replicas serve " + lacking;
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

}  // namespace

std::size_t fewest_copies(const settings& own, const table_rows& table, const host_list& hosts) noexcept {
  std::size_t fewest = copies_of(table.view_of(0), own, hosts);
  for (std::size_t i = 1; i < own.count; ++i) fewest = std::min(fewest, copies_of(table.view_of(i), own, hosts));
  return fewest;
}

status status_of(const settings& own, const table_rows& table, const host_list& hosts, const survey_answers* answers,
                 time_point now, const std::set<std::size_t>& dead) {
  status known{.copies = table.cluster.id == 0 ? own.copies : table.cluster.copies};
  for (std::size_t i = 0; i < own.count; ++i) {
    const replication::view& view = table.view_of(i);
    known.chains.push_back({view, table.wanted_of(i).nodes, !is_in_place(view, table.wanted_of(i)),
                            dead.contains(i) ? 0 : copies_of(view, own, hosts)});
  }
  std::map<node_id, host_status> all = hosts_of(table, hosts);
  if (answers != nullptr) add_answers(*answers, hosts, all, known);
  for (auto& each : all) known.hosts.push_back(std::move(each.second));
  if (answers != nullptr) find_fuller_copies(own.id, *answers, known);

  const detail::finding_sink found{known.health.findings};
  if (!hosts.dissenters().empty()) {
    found.add(finding_code::settings_differ,
              "nodes disagree on the number of shards, and share no data: this node has " + std::to_string(own.count) +
                  ", but " + hosts.dissenters(),
              "Give the nodes without data the number of the others, and new directories");
  }
  if (table.views.size() < own.count) {
    found.about(own.id).add(finding_code::chains_not_formed,
                            table.cluster.backup == 0    ? explain_founding(own, table, hosts, known)
                            : table.cluster.is_rebuilt() ? explain_rebuilding(table, hosts, known)
                                                         : explain_restoring(known));
    return known;
  }
  examine_copies(own, hosts, known);
  found.add(finding_code::stop_unsafe, why_not_to_stop(known, own.replicas_min));
  if (own.hosts_replicas && own.copies != known.copies && table.cluster.resized_at == 0)
    found.about(own.id).add(finding_code::settings_differ,
                            "the cluster was bootstrapped with " + std::to_string(known.copies) +
                                " copies, so this node's setting has no effect",
                            "To change the number, run `artillery resize N`");
  examine_stalls(table, hosts, known.health.findings);
  warn_of_outsiders(table, hosts, now, known);
  if (!own.id.is_none()) warn_of_placement(own, table, hosts, now, known);
  return known;
}

finding refused_write_finding(const node_id& self, const std::string& error) {
  return detail::make_finding(finding_code::table_refuses_writes, self,
                              "the placement table refuses writes, so no shard can replace a replica: " + error);
}

}  // namespace artillery::chains
