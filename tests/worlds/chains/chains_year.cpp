#include "worlds/chains/chains_year.hpp"

#include <algorithm>
#include <chrono>
#include <set>

#include "worlds/chains/chains_operator.hpp"
#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

using namespace std::chrono_literals;

void chains_year::next_event(detail::random random) {
  random_ = random.fork("shared link");
  if (random_.chance(1, 6)) reset_streams();
  random_ = random;
  const std::uint64_t kind = random_.below(16);
  if (kind >= 9) return of_nodes_.next_event(random_.fork("nodes"));
  if (kind <= 1) grow();
  if (kind == 2 || kind == 3 || kind == 4) drain();
  if (kind == 5) lose_node();
  if (kind == 6 || kind == 7)
    site_.cluster.machines().front().config.chains.has_root || kind == 6 ? pause() : cut_off_table();
  if (kind == 8) has_damage_ ? static_cast<void>(chains_operator{site_}.follow_advice(false)) : grow();
  // Often the next event meets the moves that this one has begun.
  wait_up_to(random_.chance(1, 2) ? duration{400ms} : duration{8s});
}

void chains_year::wait_up_to(duration longest) {
  site_.world.run_for(duration{static_cast<duration::rep>(random_.below(static_cast<std::uint64_t>(longest.count())))});
}

machine& chains_year::any_machine() {
  return site_.cluster.machines()[static_cast<std::size_t>(random_.below(site_.cluster.machines().size()))];
}

void chains_year::grow() {
  for (machine& each : site_.cluster.machines()) {
    if (each.is_in_service) continue;
    each.is_in_service = true;
    site_.cluster.note("nodes_added", each);
    site_.cluster.start(each);
    if (random_.chance(1, 2)) return;
  }
}

void chains_year::drain() {
  machine& at = any_machine();
  const node_id which = any_machine().directory.id;
  chains_operator{site_}.drain(at, which, true);
  if (random_.chance(1, 2)) return;
  wait_up_to(random_.chance(1, 2) ? duration{300ms} : duration{5s});
  chains_operator{site_}.drain(at, which, false);
}

/// The machine may be added again later, as another node.
void chains_year::lose_node() {
  machine& at = any_machine();
  const std::vector<machine>& all = site_.cluster.machines();
  const auto others = std::ranges::count_if(
      all, [&at](const machine& each) { return &each != &at && each.is_in_service && each.config.expect != 0; });
  const std::size_t needed = std::max(all.front().config.expect, site_.config.copies);
  if (!options_.has(fault_family::disk) || !at.is_in_service || std::cmp_less(others, needed)) return;
  site_.cluster.kill(at, true);
  site_.cluster.lose_directory(at);
  site_.cluster.note("nodes_lost", at);
  at.is_in_service = false;
}

void chains_year::pause() {
  machine& at = any_machine();
  if (!options_.has(fault_family::pause) || at.process == nullptr) return;
  site_.cluster.note("pauses", at);
  at.process->modules().pause();
  wait_up_to(4s);
  at.process->modules().resume();
}

/// For a moment, every stream of the data chains between two nodes breaks when it sends, as when a firewall loses its
/// state.
void chains_year::reset_streams() {
  const machine& one = any_machine();
  const machine& other = any_machine();
  if (!options_.has(fault_family::reset) || &one == &other) return;
  site_.cluster.note("links_reset", one);
  link_faults broken = links_;
  broken.stream_reset = 1'000;
  site_.cluster.hosts().set_chain_faults(one.index, other.index, broken);
  wait_up_to(random_.chance(1, 2) ? 60ms : 600ms);
  site_.cluster.hosts().set_chain_faults(one.index, other.index, links_);
}

void chains_year::cut_off_table() {
  if (!options_.has(fault_family::partition)) return;
  const bool is_outage = random_.chance(1, 2);
  std::set<std::size_t> machines;
  for (const machine& each : site_.cluster.machines()) {
    if (is_outage || random_.chance(1, 2)) machines.insert(each.index);
  }
  site_.cluster.note("table_outages", site_.cluster.machines().front());
  site_.table.cut_off(std::move(machines), site_.world.now() + std::chrono::milliseconds{random_.below(12'000)});
}

}  // namespace artillery::sim
