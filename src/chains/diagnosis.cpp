#include "chains/diagnosis.hpp"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "artillery/replication/slots.hpp"
#include "chains/fuller_copy.hpp"
#include "chains/host_findings.hpp"
#include "chains/mutant.hpp"
#include "chains/pending_changes.hpp"
#include "chains/placement/placement.hpp"
#include "chains/placement/planner.hpp"
#include "chains/rebuild/rebuild_checks.hpp"
#include "node/diagnosis/replica_findings.hpp"
#include "replication/views/next_view.hpp"

namespace artillery::chains {

namespace {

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

/// Another rebuild refuses while all holders run and have their copies. Only a holder knows that it lacks one.
std::string explain_rebuilding(const table_rows& table, const host_list& hosts, const status& known,
                               const std::set<std::size_t>& dead) {
  std::set<node_id> holders;
  std::set<node_id> stopped;
  bool lacks_copy = false;
  for (std::size_t chain = 0; chain < table.sources.size(); ++chain) {
    if (table.views.contains(chain)) continue;
    const node_id& holder = table.sources[chain].nodes.front();
    const host_list::host* const host = hosts.find(holder);
    holders.insert(holder);
    if (host == nullptr || !host->runs || mutant(chains_mutation::advises_rebuild)) stopped.insert(holder);
    lacks_copy = lacks_copy || dead.contains(chain);
  }
  const std::string cause = "the placement table was rebuilt, and waits for the data of " +
                            name_chains(known, [](const chain_status& each) { return each.view.epoch == 0; }) + " at " +
                            name_nodes(holders, hosts);
  if (lacks_copy)
    return cause + ". A copy at this node has failed or lost records since then. Run `artillery recover` again";
  if (stopped.empty()) return cause + ". Wait while the copies are read, or see the status there";
  return cause + ". Start " + name_nodes(stopped, hosts) + ". Only if that data is lost, run `artillery recover` again";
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

/// Each affected chain gets a finding. The text names all of them, so that a status shows it once.
void examine_copies(const settings& own, const host_list& hosts, const survey_answers* answers, status& into) {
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
  add(finding_code::chain_unavailable, "no replica serves ", "", advise_restart(into, hosts, answers));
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
                            : table.cluster.is_rebuilt() ? explain_rebuilding(table, hosts, known, dead)
                                                         : explain_restoring(known));
    return known;
  }
  examine_copies(own, hosts, answers, known);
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
