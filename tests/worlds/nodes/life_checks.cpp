#include "worlds/nodes/life_checks.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "node/chain_lives.hpp"
#include "replication/interface/epochs.hpp"
#include "worlds/nodes/node_process.hpp"
#include "worlds/nodes/stored_keys.hpp"

namespace artillery::sim {

using namespace std::chrono_literals;

life_checks::life_checks(world& where, node_cluster& cluster, std::vector<const node_load*> loads)
    : world_{where}, cluster_{cluster}, loads_{std::move(loads)}, chains_{&cluster.checks()} {
  for (node_checks& each : cluster.checks_of_chains()) chains_.push_back(&each);
}

bool life_checks::has_failed() const {
  return std::ranges::any_of(chains_, [](const node_checks* each) { return !each->violations().empty(); });
}

std::vector<std::uint64_t> life_checks::epochs() const {
  std::vector<std::uint64_t> all;
  all.reserve(chains_.size());
  for (const node_checks* each : chains_) all.push_back(each->newest_view().epoch);
  return all;
}

// --- waits ---

bool life_checks::await(const std::string& rule, duration patience, const std::function<std::string()>& flaw) {
  if (has_failed()) return false;
  const time_point until = world_.now() + patience;
  std::string last = flaw();
  for (; !last.empty() && world_.now() < until; last = flaw()) world_.run_for(50ms);
  if (last.empty()) return true;
  for (const machine& each : cluster_.machines()) {
    if (each.process == nullptr) continue;
    const node_status status = each.process->status();
    last += "; " + each.config.name + ": " + status.chain_remark + status.leave_remark + status.pending_changes;
  }
  cluster_.checks().fail(rule + ": " + last);
  return false;
}

bool life_checks::await_service(const std::string& rule, duration patience) {
  return await(rule, patience, [this, since = world_.now()] { return unserved(since); });
}

bool life_checks::await_rest(std::size_t size) {
  return await("N5", 40s, [&] { return missing_copies(size); }) &&
         await("N3", 10s, [&] { return misplaced_votes(size); }) && await_size(size) && await_service("N4", 60s);
}

bool life_checks::await_size(std::size_t size) {
  return await("N2", 10s, [&]() -> std::string {
    for (const machine& at : cluster_.machines()) {
      if (at.process == nullptr) continue;
      const bool has_external_table = chains_.size() > 1 && !at.config.chains.has_root;
      const std::size_t known = has_external_table ? at.process->chains()->health().copies : at.process->status().size;
      if (known != size) return at.config.name + " reports the size " + std::to_string(known);
    }
    return {};
  });
}

std::string life_checks::unserved(time_point since) const {
  for (const machine& at : cluster_.machines()) {
    const auto serves = [&](const node_load* each) { return each->served_since(at.index) >= since; };
    if (at.process != nullptr && !std::ranges::all_of(loads_, serves)) return at.config.name + " does not serve";
  }
  return {};
}

std::string life_checks::missing_copies(std::size_t size) const {
  for (const node_checks* each : chains_) {
    if (!each->chain() && chains_.size() > 1 && !cluster_.machines().front().config.chains.has_root) continue;
    const replication::view newest = each->newest_view();
    const auto running = std::ranges::count_if(cluster_.machines(), [&](const machine& at) {
      return at.process != nullptr && detail::lists_node(newest.replicas, at.directory.id);
    });
    if (std::cmp_not_equal(running, size) || newest.replicas.size() != size) {
      return (each->chain() ? "chain " + std::to_string(*each->chain()) : "the nodes' chain") + " has " +
             std::to_string(running) + " running replicas instead of " + std::to_string(size);
    }
  }
  return {};
}

std::string life_checks::misplaced_votes(std::size_t size) const {
  const replication::view newest = cluster_.checks().newest_view();
  if (newest.epoch == 0) return {};
  if (newest.voters.size() != size) return std::to_string(newest.voters.size()) + " nodes vote";
  for (const machine& at : cluster_.machines()) {
    if (at.process == nullptr) continue;
    if (detail::lists_node(newest.replicas, at.directory.id) && !detail::lists_node(newest.voters, at.directory.id))
      return "the replica " + at.config.name + " has no vote";
  }
  return {};
}

// --- the past ---

void life_checks::check_one_chain(std::uint64_t epoch, time_point since) {
  for (const auto& [key, calls] : cluster_.checks().calls()) {
    for (const answered_call& each : calls) {
      if (each.began_at >= since && !replication::are_of_one_chain(each.epoch, epoch))
        return cluster_.checks().fail("N1: n" + std::to_string(each.machine) + " serves a superseded chain");
    }
  }
}

void life_checks::check_keys() {
  for (node_checks* chain : chains_) {
    key_set missing;
    for (const auto& [key, calls] : chain->calls()) {
      if (std::ranges::any_of(calls, &answered_call::is_write)) missing.insert(key);
    }
    for (const machine& at : cluster_.machines()) {
      if (at.is_in_service) remove_durable_keys(at, chain->chain(), missing);
    }
    if (!missing.empty()) chain->fail("N4: the acknowledged key " + *missing.begin() + " is gone");
  }
}

void life_checks::check_pauses(time_point since) {
  if (!await_service("N4", 30s)) return;  // a write that still waits counts, too
  for (node_checks* chain : chains_) {
    for (const auto& [key, calls] : chain->calls()) {
      for (const answered_call& each : calls) {
        const duration took = each.ended_at - each.began_at;
        if (each.is_write && each.began_at >= since && took > 2s && cluster_.machines()[each.machine].is_in_service)
          return chain->fail("N4: a write waits " + std::to_string(took / 1ms) + " ms for a leave");
      }
    }
  }
}

void life_checks::check_never_alone(const machine& at, const std::vector<std::uint64_t>& since) {
  for (std::size_t i = 0; i < chains_.size(); ++i) {
    for (const auto& [epoch, view] : chains_[i]->views()) {
      if (epoch > since[i] && view.replicas.size() == 1 && view.replicas.front().id.node == at.directory.id)
        return chains_[i]->fail("N6: the lossy host " + at.config.name + " becomes the only replica");
    }
  }
}

}  // namespace artillery::sim
