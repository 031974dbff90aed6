#include "worlds/nodes/node_year.hpp"

#include <chrono>
#include <utility>

namespace artillery::sim {

using namespace std::chrono_literals;

void node_year::next_event(detail::random random) {
  random_ = random;
  copy_directory();
  const std::uint64_t kind = random_.below(has_damage_ ? 16 : 11);
  if (kind <= 2) restart_one_by_one();
  if (kind == 3 || kind == 4 || kind == 11) cut_power();
  if (kind == 5) stop_all();
  if (kind == 6) crash_one();
  if (kind == 7 || kind == 8) split_network();
  if (kind == 9) change_address();
  if (kind == 10) start_all();
  if (kind == 12) damage(any_machine());
  if (kind == 13) lose_majority();
  if (kind == 14) restore_backup();
  if (kind == 15) node_operator{world_, cluster_}.follow_advice(false);
  wait_up_to(6s);
}

void node_year::wait_up_to(duration longest) {
  world_.run_for(duration{static_cast<duration::rep>(random_.below(static_cast<std::uint64_t>(longest.count())))});
}

machine& node_year::any_machine() {
  return cluster_.machines()[static_cast<std::size_t>(random_.below(cluster_.machines().size()))];
}

std::vector<machine*> node_year::in_any_order() {
  std::vector<machine*> all;
  for (machine& each : cluster_.machines()) {
    all.push_back(&each);
    std::swap(all.back(), all[static_cast<std::size_t>(random_.below(all.size()))]);
  }
  return all;
}

// --- stops and starts ---

void node_year::start_all() {
  const duration delay_max = random_.chance(1, 2) ? duration{100ms} : duration{7s};
  for (machine* each : in_any_order()) {
    if (!random_.chance(1, 10)) cluster_.start(*each);
    wait_up_to(delay_max);
  }
}

void node_year::restart_one_by_one() {
  if (!options_.has(fault_family::restart)) return;
  for (machine* each : in_any_order()) {
    cluster_.stop(*each);
    wait_up_to(1s);
    cluster_.start(*each);
    wait_up_to(2s);
  }
}

void node_year::stop_all() {
  if (!options_.has(fault_family::restart)) return;
  for (machine* each : in_any_order()) {
    cluster_.stop(*each);
    wait_up_to(1s);
  }
  start_all();
}

void node_year::cut_power() {
  if (!options_.has(fault_family::crash)) return;
  for (machine& each : cluster_.machines()) cluster_.kill(each, true);
  while (has_damage_ && random_.chance(1, 2)) damage(any_machine());
  if (has_damage_ && cluster_.machines().front().has_engine && random_.chance(1, 2)) damage_all_logs();
  wait_up_to(3s);
  start_all();
}

void node_year::crash_one() {
  if (!options_.has(fault_family::crash)) return;
  machine& at = any_machine();
  cluster_.kill(at, random_.chance(1, 2));
  wait_up_to(8s);
  if (random_.chance(2, 3)) cluster_.start(at);
}

void node_year::change_address() {
  if (!options_.has(fault_family::restart)) return;
  machine& at = any_machine();
  random_.chance(1, 2) ? cluster_.stop(at) : cluster_.kill(at, true);
  at.address = static_cast<std::uint8_t>((at.address + 1) % machine::addresses);
  cluster_.note("addresses_changed", at);
  wait_up_to(3s);
  cluster_.start(at);
}

void node_year::split_network() {
  if (!options_.has(fault_family::partition)) return;
  std::vector<std::size_t> side;
  for (const machine* each : in_any_order()) {
    if (side.empty() || random_.chance(1, 3)) side.push_back(each->index);
  }
  cluster_.partition(side);
  wait_up_to(15s);
  if (has_damage_ && random_.chance(1, 3)) node_operator{world_, cluster_}.follow_advice(false);
  cluster_.heal();
}

// --- damage, and an operator's mistakes ---

void node_year::copy_directory() {
  const machine& at = any_machine();
  if (at.has_directory() && !at.directory.id.is_none()) copies_[at.index] = at.directory.snapshot();
}

void node_year::damage(machine& at) {
  if (!options_.has(fault_family::disk) || !at.has_directory()) return;
  const bool was_up = at.process != nullptr;
  const std::uint64_t kind = random_.below(5);
  const auto older = copies_.find(at.index);
  if (kind == 0) {
    cluster_.lose_directory(at);
  } else if (kind == 1 && older != copies_.end()) {
    cluster_.put_back(at, older->second);
  } else if (kind == 4) {
    cluster_.lose_vote(at);
  } else {
    chain_choice chain;
    if (at.config.chains.count != 0 && random_.chance(3, 4))
      chain = static_cast<std::size_t>(random_.below(at.config.chains.count));
    cluster_.cut_log_short(at, static_cast<std::size_t>(random_.between(1, 40)), chain);
  }
  if (was_up) cluster_.start(at);
}

/// The engines then have the last copies of a chain's objects.
void node_year::damage_all_logs() {
  if (!options_.has(fault_family::disk)) return;
  const bool loses_all = random_.chance(2, 3);
  for (machine& each : cluster_.machines()) {
    const chain_choice chain = each.config.chains.count == 0 ? chain_choice{} : chain_choice{0};
    const auto log = each.directory.folder_of(chain).log;
    if (log == nullptr || !log->was_used()) continue;
    const std::size_t kept = loses_all ? 1 : 1 + static_cast<std::size_t>(random_.below(log->size() / 4 + 1));
    cluster_.cut_log_short(each, log->size() - kept, chain);
  }
}

/// The operator takes the machines that are down for lost. Some of them return.
void node_year::lose_majority() {
  if (!options_.has(fault_family::crash)) return;
  const machine& survivor = any_machine();
  for (machine& each : cluster_.machines()) {
    if (&each == &survivor || random_.chance(1, 4)) continue;
    cluster_.kill(each, true);
    if (options_.has(fault_family::disk) && random_.chance(1, 3)) cluster_.lose_directory(each);
  }
  world_.run_for(15s);
  node_operator{world_, cluster_}.follow_advice(false);
  wait_up_to(3s);
  start_all();
}

/// The operator should empty all other directories, but may forget some.
void node_year::restore_backup() {
  machine& at = any_machine();
  const auto backup = copies_.find(any_machine().index);
  const auto* log = backup == copies_.end() ? nullptr : backup->second.log.get();
  const bool can_store = at.has_directory() && at.config.store_objects && at.config.expect != 0;
  if (!options_.has(fault_family::disk) || !can_store || log == nullptr || log->last().seq == 0 || !log->is_readable())
    return;
  const bool forgets = random_.chance(1, 3);
  for (machine& each : cluster_.machines()) cluster_.kill(each, false);
  for (machine& each : cluster_.machines()) {
    if (!forgets || random_.chance(1, 2)) cluster_.lose_directory(each);
  }
  world_.run_for(3s);
  cluster_.restore(at, *log);
  at.directory.entries = backup->second.entries;
  if (at.log.kind != log_kind::on_disk) at.directory.entries.written = at.directory.entries.synced = {};
  cluster_.start(at);
  start_all();
}

}  // namespace artillery::sim
