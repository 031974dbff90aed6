#include "worlds/nodes/slow_machines.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>

#include "node/chain_lives.hpp"
#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

namespace {

using namespace std::chrono_literals;

constexpr duration slowness_lasts = 12s;
/// The driver of a replica reports after this time that its disk hangs.
constexpr duration hang_reported_after = 5s;

}  // namespace

void slow_machines::stage(const run_options& options, bool loses_messages) {
  constexpr duration warm_up = 3s;
  if (random_.chance(3, 4)) load_.keep_busy(world_.now() + warm_up + slowness_lasts);
  const std::uint64_t epoch = cluster_.checks().newest_view().epoch;
  world_.run_for(warm_up);
  const std::vector<machine*> all = replicas();
  if (all.empty()) return;
  checks_progress_ = !loses_messages && cluster_.checks().newest_view().epoch == epoch && is_healthy();
  const auto first = static_cast<std::size_t>(random_.below(all.size()));
  machine& at = *all[first];
  machine* const other = all[(first + (random_.chance(1, 2) ? 1 : all.size() - 1)) % all.size()];
  const std::uint64_t kind = random_.below(6);
  if (!options.has(kind == 0 ? fault_family::pause : fault_family::disk)) return;
  cluster_.note(kind == 0 ? "slow_processes" : "slow_disks", at);
  if (checks_progress_) cluster_.note("slow_healthy_chains", at);
  if (kind == 0) slow_process(at);
  if (kind == 1) slow_all_disks();
  if (kind == 2) slow_one_disk(at, nullptr);
  if (kind == 3) slow_one_disk(at, options.has(fault_family::crash) ? other : nullptr);
  if (kind == 4) slow_disks_by_turns();
  if (kind == 5) hang_disk(at);
  for (machine& each : cluster_.machines()) slow_down(each, {}, {});
}

void slow_machines::slow_all_disks() {
  const std::vector<machine*> before = replicas();
  for (machine& each : cluster_.machines()) slow_down(each, 600ms, slowness_lasts);
  const bool has_changed = world_.run_until([&] { return replicas() != before; }, slowness_lasts);
  expect(!has_changed, "a replica is dropped, though all disks are equally slow");
}

/// A ballot takes two writes of two syncs. A competing ballot adds one write, and the slow replica may be dropped
/// first.
void slow_machines::slow_one_disk(machine& at, machine* crashes) {
  constexpr std::array<duration, 3> syncs{200ms, 1s, 4500ms};
  const duration sync = syncs.at(static_cast<std::size_t>(random_.below(syncs.size())));
  slow_down(at, sync, 1h);
  world_.run_for(crashes == nullptr ? slowness_lasts : std::chrono::milliseconds{random_.below(2000)});
  if (crashes == nullptr) return;
  cluster_.kill(*crashes, random_.chance(1, 2));
  const auto is_dropped = [&] { return std::ranges::count(replicas(), crashes) == 0; };
  expect(world_.run_until(is_dropped, slowness_lasts + 12 * sync),
         "the slow disk of " + at.config.name + " prevents the failover");
}

void slow_machines::slow_disks_by_turns() {
  const duration turn = std::chrono::milliseconds{random_.between(500, 3000)};
  const std::vector<machine*> all = replicas();
  for (duration passed{}; passed < slowness_lasts; passed += turn) {
    slow_down(*all[static_cast<std::size_t>(random_.below(all.size()))], 1s, turn);
    world_.run_for(turn);
  }
}

void slow_machines::hang_disk(machine& at) {
  const time_point began = world_.now();
  slow_down(at, 1h, hang_reported_after + slowness_lasts);
  world_.run_for(hang_reported_after);
  if (at.process != nullptr && at.directory.log != nullptr && at.directory.log->next_end())
    at.process->modules().with_replica([](replication::core& core, const auto& /*step*/) { core.disk_hangs(); });
  world_.run_for(slowness_lasts - 1ms);
  expect(has_served_since(began), "the hanging disk of " + at.config.name + " stops the chain");
}

void slow_machines::slow_process(machine& at) {
  const duration stopped = std::chrono::milliseconds{random_.between(600, 950)};
  const time_point began = world_.now();
  while (world_.now() < began + slowness_lasts && at.process != nullptr) {
    at.process->modules().pause();
    world_.run_for(stopped);
    at.process->modules().resume();
    world_.run_for(1s - stopped);
  }
  expect(has_served_since(began), "the slow process of " + at.config.name + " stops the chain");
}

void slow_machines::slow_down(machine& at, duration sync, duration length) {
  at.slow_down(sync, world_.now() + length);
}

std::vector<machine*> slow_machines::replicas() {
  const replication::view newest = cluster_.checks().newest_view();
  std::vector<machine*> all;
  for (machine& each : cluster_.machines()) {
    if (detail::lists_node(newest.replicas, each.directory.id)) all.push_back(&each);
  }
  return all;
}

/// Whether the chain has all its replicas and votes, and at least three of each.
bool slow_machines::is_healthy() {
  const replication::view newest = cluster_.checks().newest_view();
  const std::size_t wanted = cluster_.machines().front().config.expect;
  const auto votes = std::ranges::count_if(cluster_.machines(), [&](const machine& each) {
    return each.directory.vote &&
           std::ranges::count(newest.voters, each.directory.vote->self, &replication::member::id) != 0;
  });
  return wanted >= 3 && replicas().size() == wanted && static_cast<std::size_t>(votes) == wanted;
}

bool slow_machines::has_served_since(time_point since) {
  return std::ranges::any_of(cluster_.machines(),
                             [&](const machine& each) { return load_.served_since(each.index) > since; });
}

void slow_machines::expect(bool holds, const std::string& otherwise) {
  if (checks_progress_ && !holds) cluster_.checks().fail(otherwise);
}

}  // namespace artillery::sim
