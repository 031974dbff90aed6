#include "worlds/chains/chain_loss.hpp"

#include <algorithm>
#include <chrono>

#include "worlds/chains/chains_operator.hpp"

namespace artillery::sim {

using namespace std::chrono_literals;

void chain_loss::stage(std::deque<node_load>& loads) {
  node_cluster& cluster = site_.cluster;
  cluster.heal();
  for (machine& each : cluster.machines()) {
    each.is_in_service = true;
    cluster.start(each);
  }
  if (!await_copies()) return;
  machine* const dropped = site_.config.copies > 1 && random_.chance(3, 4) ? holders().back() : nullptr;
  if (dropped != nullptr) cluster.stop(*dropped);
  site_.world.run_for(site_.config.lease);
  loads[chain_].keep_busy(site_.world.now() + 1s);
  site_.world.run_for(1s);
  const std::vector<machine*> last = holders();
  if (last.empty()) return;
  machine& absent = *last[static_cast<std::size_t>(random_.below(last.size()))];
  cluster.note("chains_lost", absent);
  cluster.kill(absent, true);
  for (machine& each : cluster.machines()) {
    if (&each == &absent) continue;
    if (each.process != nullptr && chains_process::of(each).replica(chain_) != nullptr) lose_folder(each);
    cluster.start(each);
  }
  if (restart_without(absent) && await_copies()) bring_back(absent);
}

std::vector<machine*> chain_loss::holders() const {
  const replication::view newest = site_.cluster.checks_of_chains()[chain_].newest_view();
  std::vector<machine*> found;
  for (machine& each : site_.cluster.machines()) {
    if (each.process != nullptr && chains::has_replica_at(newest, each.directory.id)) found.push_back(&each);
  }
  return found;
}

bool chain_loss::await_copies() {
  const time_point until = site_.world.now() + 6s;
  while (site_.world.now() < until) {
    site_.world.run_for(500ms);
    if (holders().size() >= site_.config.copies) return true;
  }
  return false;
}

/// The node keeps its part of the root and its other chains.
void chain_loss::lose_folder(machine& at) {
  node_checks& checks = site_.cluster.checks_of_chains()[chain_];
  checks.before_damage();
  site_.cluster.kill(at, false);
  at.directory.chains.erase(chain_);
  checks.after_damage();
}

bool chain_loss::restart_without(const machine& absent) {
  constexpr int attempts_max = 4;
  std::vector<machine>& all = site_.cluster.machines();
  chains_operator follower{site_};
  for (int attempt = 0; attempt < attempts_max; ++attempt) {
    site_.world.run_for(2s);
    follower.drain(all[(absent.index + 1) % all.size()], absent.directory.id, true);
    if (follower.restart(chain_)) return true;
  }
  return false;
}

/// Mostly, the node reaches the members and the table for some time before its replica reaches the chain.
void chain_loss::bring_back(machine& absent) {
  site_.cluster.note("last_copies_returned", absent);
  site_.cluster.start(absent);
  if (random_.chance(1, 4)) return;
  site_.cluster.checks_of_chains()[chain_].on_partition(true);
  site_.cluster.hosts().block(absent.of_chain(machine::port::chains, chain_, absent.address));
  site_.world.run_for(6s);
  site_.cluster.heal();
}

}  // namespace artillery::sim
