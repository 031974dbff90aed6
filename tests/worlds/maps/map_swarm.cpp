#include "worlds/maps/map_swarm.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>

#include "base/random.hpp"

namespace artillery::sim {
namespace {

using namespace std::chrono_literals;

void draw_map_faults(map_swarm& swarm, detail::random random, const run_options& options) {
  using enum fault_family;
  for (const fault_family each :
       {loss, duplication, reorder, reset, slow_link, partition, one_way, crash, restart, pause, disk}) {
    if (random.chance(2, 3) && options.has(each)) swarm.families |= 1U << static_cast<unsigned>(each);
  }
  const auto strength = [&](fault_family family, std::uint32_t most) {
    const auto drawn = static_cast<std::uint32_t>(random.between(most / 50, most));
    return swarm.has(family) ? drawn : 0;
  };
  swarm.links.loss = strength(loss, 400);
  swarm.links.duplication = strength(duplication, 300);
  swarm.links.reorder = strength(reorder, 500);
  swarm.links.reorder_delay = std::chrono::milliseconds{random.between(1, 500)};
  swarm.links.stream_reset = strength(reset, 150);
  swarm.links.stream_bytes_per_ms = strength(slow_link, 500);
  swarm.links.stream_frames_take_time = true;
  swarm.save_delay_max = std::chrono::milliseconds{strength(disk, 200)};
  swarm.save_errors = strength(disk, 200);
  swarm.rolls_back = random.chance(1, 4) && swarm.has(disk);
}

void draw_map_members(map_swarm& swarm, detail::random random, const run_options& options) {
  membership::config common;
  if (random.chance(1, 2)) common.tombstone = std::chrono::seconds{random.between(3, 15)};
  if (random.chance(1, 4)) common.datagram_max = 508;
  if (random.chance(1, 4)) common.streams_max = 8;
  common.suspicion_mult = common.suspicion_max_mult = 2;
  swarm.limits_memory = random.chance(1, 3);
  swarm.members.assign(std::max<std::size_t>(options.nodes.value_or(random.between(2, 7)), 2), common);
  for (membership::config& each : swarm.members) {
    if (random.chance(1, 2)) each.map_file = "map";
    if (random.chance(2, 3)) each.map_tombstones_max = random.below(5);
    if (random.chance(1, 2) && swarm.limits_memory) each.maps_bytes_max = std::size_t{200} << random.below(9);
  }
}

bool is_in_swarm(map_act act, const map_swarm& swarm) noexcept {
  switch (act) {
    case map_act::crash: return swarm.has(fault_family::crash);
    case map_act::restart: return swarm.has(fault_family::restart);
    case map_act::pause: return swarm.has(fault_family::pause);
    case map_act::split: return swarm.has(fault_family::partition);
    case map_act::one_way: return swarm.has(fault_family::one_way);
    default: return true;
  }
}

void draw_map_plan(map_swarm& swarm, detail::random random, const run_options& options) {
  using enum map_act;
  constexpr std::array acts{burst, burst, leave, forget, crash, restart, pause, split, split, one_way};
  const duration whole = std::chrono::seconds{random.between(10, 50)};
  swarm.length = options.time.value_or(whole);
  swarm.choices = random.between(20, 100);
  std::vector<std::uint32_t> operations(swarm.members.size());
  for (std::uint64_t number = 0; number < swarm.choices; ++number) {
    map_choice next{number, whole * static_cast<int>(number) / static_cast<int>(swarm.choices)};
    next.act = random.chance(3, 4) ? write : acts.at(random.below(acts.size()));
    next.which = random.below(swarm.members.size());
    next.length = 100ms * (1 << random.below(9));
    next.draw = random.next();
    if (next.act <= burst && ++operations[next.which] > options.operations.value_or(UINT32_MAX)) continue;
    if (next.at < swarm.length && is_in_swarm(next.act, swarm) && !std::ranges::binary_search(options.without, number))
      swarm.plan.push_back(next);
  }
}

void draw_map_fleet(map_swarm& swarm, detail::random random) {
  swarm.expires = random.chance(1, 2);
  swarm.narrows = random.chance(1, 4) && swarm.has(fault_family::slow_link) && !swarm.limits_memory;
  if (random.chance(1, 3) && swarm.members.size() > 2 && !swarm.narrows) swarm.earlier_release = 2;
  for (map_choice& each : swarm.plan) {
    detail::random own = detail::random{each.draw}.fork("fleet");
    if (own.chance(1, 2) && swarm.expires) each.ttl = 10ms * (1 << own.below(12));
    if (own.chance(1, 2) && swarm.limits_memory && each.act == map_act::restart) each.act = map_act::restart_loop;
  }
}

}  // namespace

map_swarm map_swarm_of(std::uint64_t seed, const run_options& options) {
  const detail::random random = detail::random{seed}.fork("maps");
  map_swarm swarm;
  draw_map_faults(swarm, random.fork("faults"), options);
  draw_map_members(swarm, random.fork("members"), options);
  draw_map_plan(swarm, random.fork("plan"), options);
  draw_map_fleet(swarm, random.fork("fleet"));
  return swarm;
}

}  // namespace artillery::sim
