#include "node/diagnosis/write_remark.hpp"

#include <algorithm>
#include <chrono>
#include <vector>

#include "node/chain_role.hpp"
#include "node/diagnosis/chain_health.hpp"
#include "node/diagnosis/chain_keys.hpp"
#include "node/diagnosis/slow_machines.hpp"
#include "node/node_names.hpp"

namespace artillery::detail {

namespace {

/// A write may take this long while a failed replica is replaced.
constexpr duration usual_wait = std::chrono::seconds{1};
/// After this time, the node is not ready. Its client probes the chain, so the finding also ends without traffic.
constexpr duration outage_wait = std::chrono::seconds{10};

bool has_lasted(std::optional<time_point> since, time_point now) noexcept {
  return since && now - *since >= usual_wait;
}

/// Returns the replicas whose processes are gone, as far as membership knows.
std::vector<node_id> missing_replicas(const replication::view& chain, const chain_lives& lives) {
  std::vector<node_id> missing;
  for (const replication::member& each : chain.replicas) {
    if (lives.fate_of(each.id) != replica_fate::here || !lives.is_alive(each.id.node)) missing.push_back(each.id.node);
  }
  return missing;
}

/// Returns a clause about one more possible cause. Only the tail knows whether it slows the writes for a learner.
std::string hint_at_learner(const examined_writes& facts, const peer_lookup& peers) {
  const node_id& tail = facts.chain.replicas.back().id.node;
  if (!facts.missing.empty() || facts.chain.learners.empty() || tail == facts.node) return {};
  return ". The tail, " + peers.name_of(tail) + ", may also slow the writes for a new replica: see the status there";
}

finding why_stopped(const examined_writes& facts, const peer_lookup& peers) {
  if (!facts.slowness.empty()) return make_finding(finding_code::chain_stopped, facts.node, facts.slowness);
  if (facts.missing.empty()) {
    return make_finding(
        finding_code::chain_stopped, facts.node,
        "a neighbour in the chain does not answer this node, though it is alive: either its disk is full, slow or "
        "hanging (see the status of each replica), or TCP does not pass between the replicas" +
            hint_at_learner(facts, peers));
  }
  std::vector<std::string> names(facts.missing.size());
  std::ranges::transform(facts.missing, names.begin(), peers.name_of);
  const std::string them = names.size() == 1 ? "it" : "them";
  return make_finding(finding_code::chain_stopped, facts.node,
                      listed(names) + " cannot be reached, and the chain has not continued without " + them,
                      "start or reconnect " + them);
}

std::optional<finding> examine_timeouts(const examined_writes& facts) {
  if (still_fail(facts.client.reads_failed_at, facts.now))
    return make_finding(finding_code::reads_unanswered, facts.node, "strong reads of this node keep timing out");
  if (!still_fail(facts.client.writes_failed_at, facts.now)) return std::nullopt;
  return make_finding(finding_code::write_unanswered, facts.node, "writes of this node keep timing out",
                      "check the load of this host, and see the status at the head");
}

}  // namespace

std::optional<finding> examine_writes(const examined_writes& facts, const peer_lookup& peers) {
  if (facts.chain.replicas.empty()) return std::nullopt;
  if (facts.is_stopped) return why_stopped(facts, peers);
  const replication::member& head = facts.chain.replicas.front();
  if (has_lasted(facts.client.cut_off_since, facts.now)) {
    return make_finding(finding_code::head_unreachable, facts.node,
                        "this node reaches neither the head, " + peers.name_of(head.id.node) + " at " +
                            to_string(head.at) + ", nor another replica that passes writes on",
                        "check the network between this node and the replicas");
  }
  if (!has_lasted(facts.client.unanswered_since, facts.now)) return examine_timeouts(facts);
  const auto seconds = (facts.now - *facts.client.unanswered_since) / std::chrono::seconds{1};
  const std::string cause = "a write of this node has had no answer for " + std::to_string(seconds) + " s";

  const std::string where =
      head.id.node == facts.node ? "each other replica" : "the head, " + peers.name_of(head.id.node);
  finding found = facts.slowness.empty()
                      ? make_finding(finding_code::write_unanswered, facts.node, cause,
                                     "see the status at " + where + hint_at_learner(facts, peers))
                      : make_finding(finding_code::write_unanswered, facts.node, cause + ": " + facts.slowness);
  found.stops_writes = facts.now - *facts.client.unanswered_since >= outage_wait;
  return found;
}

std::optional<finding> why_no_writes(const write_facts& facts, const chain_lives& lives) {
  const replication::replica_status& here = facts.node.replica;
  const node_id& self = lives.own();
  const auto blame = [&self](finding_code code, std::string cause) {
    finding found = make_finding(code, self, std::move(cause));
    found.severity = finding_severity::critical;
    found.stops_writes = true;
    found.forbids_stop = false;  // `why_not_to_stop` decides that
    return found;
  };
  examined_writes writes{self, facts.chain, facts.client, facts.now};
  writes.missing = missing_replicas(facts.chain, lives);
  // The voters have to agree on a chain without these replicas.
  if (!writes.missing.empty()) {
    if (std::string why = explain_lost_majority(facts.chain, lives, has_copy_to_recover(here)); !why.empty())
      return blame(finding_code::no_majority, std::move(why));
  }
  if (here.stopped && !here.disk_remark.empty()) return blame(finding_code::disk_blocked, here.disk_remark);
  // A replica that is not in the newest view, or does not know it, is not a part of the chain. Its links say nothing
  // about the chain.
  writes.is_stopped = here.stopped && lists_node(facts.chain.replicas, self) &&
                      (here.view.epoch == 0 || here.view.epoch >= facts.chain.epoch);
  const auto refuses = [&lives](const replication::member& each) { return is_refused(each, lives); };
  if ((writes.is_stopped || has_lasted(facts.client.cut_off_since, facts.now)) &&
      std::ranges::any_of(facts.chain.replicas, refuses)) {
    if (std::string why = explain_absence_by_keys(facts.chain, lives, lives.names_of(writes.missing)); !why.empty())
      return blame(finding_code::key_mismatch, std::move(why));
  }
  if (writes.missing.empty()) writes.slowness = explain_slow_writes(facts.node, facts.chain, lives);
  if (writes.missing.empty() && writes.slowness.empty()) writes.slowness = explain_awaited_learner(here, lives);
  return examine_writes(writes, lookup_in(lives));
}

peer_lookup lookup_in(const chain_lives& lives) {
  return {[&lives](const node_id& who) { return lives.name_of(who); },
          [&lives](const node_id& who) { return lives.is_present(who); }};
}

}  // namespace artillery::detail
