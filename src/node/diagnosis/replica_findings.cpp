#include "node/diagnosis/replica_findings.hpp"

#include <algorithm>
#include <chrono>

#include "node/chain_role.hpp"
#include "node/diagnosis/advice.hpp"
#include "node/diagnosis/log_copies.hpp"
#include "node/diagnosis/slow_machines.hpp"
#include "node/mutant.hpp"
#include "node/node_names.hpp"
#include "replication/interface/slowness.hpp"

namespace artillery::detail {

namespace {

void examine_storage(const examined_replica& own, const peer_lookup& peers, const finding_sink& found) {
  const replication::replica_status& here = own.status;
  const std::size_t most = own.store_bytes_max;
  if (most != 0 && here.memory_bytes >= most - most / 10) {
    found.add(finding_code::memory_full,
              std::string{own.chain ? "it" : "the replica here"} + " holds " + std::to_string(here.memory_bytes) +
                  " bytes of keys and values. Writes are refused above " + std::to_string(most) + " bytes",
              "delete keys, or raise `store_bytes_max` (artillery agent --memory-max)");
  }
  if (!here.memory_remark.empty())
    found.add(finding_code::memory_full, here.memory_remark,
              "delete keys, or restart this node with more memory or with an engine on disk (--engine rocksdb; in a "
              "program: node_config::objects)");
  found.add(finding_code::store_failing, here.store_remark);
  // A node is up only after its own chain's replica has read its data.
  const bool is_loading = own.chain && here.view.epoch == 0 && !here.disk_failed;
  found.add(is_loading ? finding_code::replica_loading : finding_code::disk_blocked, here.disk_remark);
  if (here.disk_remark.empty() && (here.disk.is_slow || here.disk.is_stalled))
    found.add(finding_code::replica_slow,
              explain_slow_machine({.id = own.node, .role = here.role, .disk = here.disk}, peers.name_of(own.node)));
}

/// The repair may take less than a second. A notice remains, since the disk may be failing.
void examine_former_damage(const examined_replica& own, const finding_sink& found) {
  if (!own.had_damaged_log) return;
  const replication::view& chain = own.status.view;
  const bool is_spare =
      chain.epoch != 0 && chain.replicas.size() >= own.copies && !lists_node(chain.replicas, own.node);
  found.add(finding_code::data_damaged, std::string{damaged_log_notice});
  if (own.status.has_copy || is_spare) found.all.back().severity = finding_severity::notice;
}

void examine_learners(const examined_replica& own, const peer_lookup& peers, const finding_sink& found) {
  const replication::view& chain = own.status.view;
  for (const replication::learner_status& each : own.status.learners) {
    if (each.slows_writes)
      found.add(finding_code::writes_slowed, replication::describe_slowed_writes(peers.name_of(each.id.node)));
    if (each.reachable) continue;
    const auto place = std::ranges::find(chain.learners, each.id, &replication::member::id);
    found.add(finding_code::learner_unreachable,
              peers.name_of(each.id.node) + " cannot become a replica of the chain, since this node does not reach it" +
                  (place == chain.learners.end() ? "" : " at TCP " + to_string(place->at)),
              "let firewalls pass this port, or correct the address that the node advertises");
  }
  if (chain.replicas.empty() || chain.replicas.size() + chain.learners.size() >= own.copies) return;
  // Each replica has its own timers, but only those of the tail decide.
  if (chain.replicas.back().id.node != own.node) return;
  for (const replication::readmission& each : own.status.readmissions) {
    if (each.at <= own.now || !peers.is_present(each.node)) continue;
    const auto wait = std::chrono::ceil<std::chrono::seconds>(each.at - own.now).count();
    found.add(finding_code::readmission_delayed,
              "a copy of the chain's data is missing: " + peers.name_of(each.node) +
                  " failed repeatedly, and is admitted again in " + std::to_string(wait) + " s",
              own.chain
                  ? "Its log says why it failed"
                  : "To admit it now, run `artillery chain repair` at " + peers.name_of(chain.replicas.back().id.node));
  }
}

/// Names the nodes of the first release, if they keep a chain from storing its data, or cannot join one that does.
void examine_releases(const examined_replica& own, const peer_lookup& peers, const finding_sink& found) {
  const replication::view& chain = own.status.view;
  const bool is_in_memory = chain.storage == replication::storage_mode::memory;
  std::vector<std::string> names;
  for (const replication::replica_id& each : own.status.without_storage) {
    const replication::role role = role_in(chain, each);
    const bool is_replica = is_replica_role(role);
    if (peers.is_present(each.node) && is_replica == is_in_memory) names.push_back(peers.name_of(each.node));
  }
  if (names.empty()) return;
  const std::string cause = "an older release without storage runs at " + listed(names);
  if (is_in_memory)
    return found.add(finding_code::older_release, "the chain keeps its data in memory only, since " + cause,
                     "Upgrade it: then the chain stores its data automatically");
  found.add(finding_code::older_release, cause + ", so it cannot become a replica of this chain, which stores its data",
            "upgrade it. To return to that release afterwards, first restart all nodes, one after the other, with "
            "`store_objects` false (artillery agent --in-memory)");
}

void examine_own_log(const examined_replica& own, const peer_lookup& peers, const finding_sink& found) {
  const replication::log_status* const log = mutant(node_mutation::health_ignores_log) ? nullptr : own.log;
  const bool is_listed = own.status.role != replication::role::none;
  if (log != nullptr && is_broken(log->state)) {
    finding& broken = found.all.emplace_back(
        broken_machine_finding({own.node, log->state, log->applied, log->problem}, peers.name_of(own.node)));
    if (log->is_follower)
      broken.cause = peers.name_of(own.node) + " no longer follows the replicated log: " + log->problem;
    broken.stops_reads = true;
    broken.forbids_stop = is_listed;
    return;
  }
  if (is_listed && is_incomplete(own.status.machine))
    found.add(finding_code::log_incomplete, explain_incomplete_machine(peers.name_of(own.node), *own.status.machine));
  if (log == nullptr || log->state == replication::machine_state::absent) return;
  found.add(finding_code::log_problem, log->problem);
  found.add(finding_code::database_unreplaceable, log->load_obstacle);
  if (log->lacks_checks)
    found.add(
        finding_code::state_machine_unchecked,
        "the state machine is on disk, but lacks stored_history_id or has_unreplicated_data, so the log may serve "
        "or replace a database from elsewhere");
  if (log->lacks_donor)
    found.add(finding_code::log_unavailable, "no running node has a complete copy of the replicated log",
              "repair the failed state machines of other nodes, or start a node that has one. Only if there is none, "
              "restore a backup");
  else if (still_fail(log->entries_failed_at, own.now))
    found.add(finding_code::log_unavailable, "the entries of this node keep timing out",
              "see the findings of each replica: one may be unable to store or apply them");
  if (log->state != replication::machine_state::catching_up && !log->applies_late) return;
  if (own.status.view.epoch == 0 && log->committed == 0)
    return found.add(finding_code::log_catching_up, "the replicated log of this node waits for the chain");
  found.add(finding_code::log_catching_up, "the replicated log of this node is catching up: it has applied " +
                                               std::to_string(log->applied) + " of " + std::to_string(log->committed) +
                                               " known entries" +
                                               (log->activity.empty() ? "" : ", and " + log->activity));
}

}  // namespace

std::string explain_blocked_replicas(const std::vector<std::string>& names, std::size_t replicas) {
  if (names.empty() || names.size() >= replicas) return {};
  return "the replica at " + names.front() + " cannot write to its disk, or its store is damaged";
}

finding broken_machine_finding(const replication::machine_status& of, const std::string& name) {
  const bool has_failed = of.state == replication::machine_state::failed;
  return make_finding(has_failed ? finding_code::state_machine_failed : finding_code::state_machine_stalled, of.node,
                      name + " does not count as a copy of the replicated log: its state machine has " +
                          (has_failed ? "failed" : "stalled") + (of.problem.empty() ? "" : ": " + of.problem));
}

std::vector<finding> examine_replica(const examined_replica& own, const peer_lookup& peers) {
  std::vector<finding> all;
  const finding_sink found{all, own.node, own.chain};
  const auto subject = [&own] {
    return "the replica " + (own.chain ? "of shard " + std::to_string(*own.chain) + ' ' : "") + "at this node";
  };
  for (const std::string& each : own.status.alarms) found.add(finding_code::data_set_aside, each);
  if (own.failure.empty()) {
    examine_storage(own, peers, found);
    examine_former_damage(own, found);
    examine_learners(own, peers, found);
    examine_releases(own, peers, found);
    examine_own_log(own, peers, found);
  }
  if (own.chain) {
    for (finding& each : all) each.cause = subject() + ": " + each.cause;
  }
  if (!own.failure.empty())
    found.add(finding_code::replica_failed, subject() + " has ended: " + own.failure,
              "Repair that and restart the node, or drain it");
  return all;
}

}  // namespace artillery::detail
