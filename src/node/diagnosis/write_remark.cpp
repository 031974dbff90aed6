#include "node/diagnosis/write_remark.hpp"

#include <algorithm>
#include <chrono>
#include <vector>

#include "node/diagnosis/chain_health.hpp"
#include "node/diagnosis/chain_keys.hpp"
#include "node/diagnosis/slow_machines.hpp"

namespace artillery::detail {

namespace {

/// A write may take this long while a failed replica is replaced.
constexpr duration usual_wait = std::chrono::seconds{1};

std::string with_remark(std::string text, const node_status& node) {
  return node.chain_remark.empty() ? text : text + "; " + node.chain_remark;
}

/// Returns the replicas whose processes are gone, as far as membership knows.
std::vector<node_id> missing_replicas(const replication::view& chain, const chain_lives& lives) {
  std::vector<node_id> missing;
  for (const replication::member& each : chain.replicas) {
    if (lives.fate_of(each.id) != replica_fate::here || !lives.is_alive(each.id.node)) missing.push_back(each.id.node);
  }
  return missing;
}

std::string why_stopped(const std::vector<node_id>& missing, const chain_lives& lives) {
  if (missing.empty())
    return "a neighbour in the chain does not answer this node, though it is alive: either its disk is full, slow or "
           "hanging (see the status of each replica), or TCP does not pass between the replicas";
  const std::string them = missing.size() == 1 ? "it" : "them";
  return lives.names_of(missing) + " cannot be reached, and the chain has not continued without " + them +
         ": start or reconnect " + them;
}

/// Returns a clause about one more possible cause. Only the tail knows whether it slows the writes for a learner.
std::string hint_at_learner(const replication::view& chain, const chain_lives& lives) {
  if (chain.learners.empty() || chain.replicas.empty() || lives.is_own(chain.replicas.back().id.node)) return {};
  return ". The tail, " + lives.name_of(chain.replicas.back().id.node) +
         ", may also slow the writes for a new replica: see the status there";
}

}  // namespace

std::string why_no_writes(const write_facts& facts, const chain_lives& lives) {
  const node_status& node = facts.node;
  if (node.chain != chain_state::formed || !facts.client) return with_remark("no chain is in force", node);
  const std::vector<node_id> missing = missing_replicas(facts.chain, lives);
  // The voters have to agree on a chain without these replicas.
  if (!missing.empty()) {
    if (std::string why = explain_lost_majority(facts.chain, lives); !why.empty()) return why;
  }
  // A replica that is not in the newest view, or does not know it, is not a part of the chain. Its links say nothing
  // about the chain.
  const bool is_listed = std::any_of(facts.chain.replicas.begin(), facts.chain.replicas.end(),
                                     [&](const replication::member& each) { return lives.is_own(each.id.node); });
  const bool is_current = is_listed && (node.replica.view.epoch == 0 || node.replica.view.epoch >= facts.chain.epoch);
  if (node.replica.stopped && !node.replica.disk_remark.empty()) return node.replica.disk_remark;
  const bool is_cut_off = facts.client->cut_off_since && facts.now - *facts.client->cut_off_since >= usual_wait;
  const bool is_refused_by_one = std::any_of(facts.chain.replicas.begin(), facts.chain.replicas.end(),
                                             [&](const replication::member& each) { return is_refused(each, lives); });
  if (is_refused_by_one && ((node.replica.stopped && is_current) || is_cut_off))
    return explain_refusals(facts.chain, lives);
  std::string slow = missing.empty() ? explain_slow_writes(node, facts.chain, lives) : std::string{};
  if (missing.empty() && slow.empty()) slow = explain_awaited_learner(node.replica, lives);
  const std::string hint = missing.empty() ? hint_at_learner(facts.chain, lives) : std::string{};
  if (node.replica.stopped && is_current)
    return with_remark(!slow.empty() ? slow : why_stopped(missing, lives) + hint, node);
  if (node.replica.short_of_replicas) return "the chain has fewer replicas than replicas_min: start another node";
  if (facts.chain.replicas.empty()) return {};
  const replication::member& head = facts.chain.replicas.front();
  if (is_cut_off)
    return with_remark(
        "this node reaches neither the head, " + lives.name_of(head.id.node) + " at " + to_string(head.at) +
            ", nor another replica that passes writes on: check the network between this node and the replicas",
        node);
  const auto since = facts.client->unanswered_since;
  if (!since || facts.now - *since < usual_wait) return {};
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(facts.now - *since).count();
  const std::string where =
      lives.is_own(head.id.node) ? "each other replica" : "the head, " + lives.name_of(head.id.node);
  const std::string advice = slow.empty() ? "see the status at " + where + hint : slow;
  return with_remark("a write of this node has had no answer for " + std::to_string(seconds) + " s: " + advice, node);
}

}  // namespace artillery::detail
