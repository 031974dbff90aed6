#include "worlds/nodes/size_story.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <string>

#include "worlds/nodes/node_process.hpp"

namespace artillery::sim {

using namespace std::chrono_literals;

std::optional<size_plan> size_plan::of_seed(std::uint64_t seed) {
  if ((seed % 40 < 19 || seed % 40 > 21) && seed / 1'000'000 != 1) return std::nullopt;
  detail::random random = detail::random{seed}.fork("size");
  size_plan plan;
  plan.loses_originals = random.chance(1, 3);
  plan.has_log = random.chance(1, 6);
  constexpr std::array<std::size_t, 6> first_sizes{1, 1, 1, 2, 3, 5};
  std::size_t first = first_sizes.at(static_cast<std::size_t>(random.below(first_sizes.size())));
  if (plan.loses_originals && first != 5) first = 3;
  const auto drawn = static_cast<std::size_t>(random.between(3, 5));
  const std::size_t hosts = plan.loses_originals ? std::min<std::size_t>(2 * first, 7) : std::max(first, drawn);
  const bool has_zones = random.chance(1, 3);
  const std::uint64_t storage = plan.has_log ? 2 : random.below(10);  // 0: in memory; 1: mixed
  node_config node;
  node.replace_after = std::chrono::seconds{random.between(4, 9)};
  node.replace_voters = !random.chance(1, 6);
  node.replicas_min = first > 1 && random.chance(1, 6) ? 2 : 1;
  const std::size_t clients = random.chance(1, 4) ? 1 : 0;
  for (std::size_t i = 0; i < hosts + clients; ++i) {
    node.name = node.directory = "n" + std::to_string(i);
    node.expect = i >= hosts ? 0 : first == 1 && i != 0 ? 3 : first;
    node.store_objects = storage > 1 || (storage == 1 && random.chance(2, 3));
    if (has_zones) node.tags["zone"] = "z" + std::to_string(random.below(3));
    plan.nodes.push_back(node);
  }
  return plan;
}

size_story::size_story(world& where, node_cluster& cluster, const node_load& load, const run_options& options,
                       const size_plan& plan)
    : world_{where},
      cluster_{cluster},
      options_{options},
      plan_{plan},
      random_{where.seed_for("size story")},
      year_{where, cluster, options, false},
      changes_{where, cluster, load, random_.fork("changes")},
      hosts_{plan.nodes.size() - (plan.nodes.back().expect == 0 ? 1 : 0)} {
  changes_.fault = [this] { stage_fault(); };
}

// --- changes ---

void size_story::stage(const std::function<void()>& on_bootstrap) {
  changes_.bootstrap();
  on_bootstrap();
  const std::size_t first = changes_.size();
  if (plan_.loses_originals) {
    for (std::size_t left = first == 3 ? 3 : 1; left > 0; --left) changes_.lose_voters(first / 2);
  } else {
    const bool restarts = first == 1 && plan_.nodes.front().store_objects && random_.chance(1, 3);
    const std::size_t size = size_other_than(first, first);
    if (random_.chance(1, 4)) changes_.ask_for_invalid_sizes();
    restarts ? changes_.grow_by_restart(size) : changes_.resize(size);
    for (std::uint64_t left = random_.between(1, 2); left > 0; --left) next_change();
  }
  changes_.start_all_machines();
}

/// Returns `one` if the cluster allows no such size.
std::size_t size_story::size_other_than(std::size_t one, std::size_t other) {
  std::vector<std::size_t> sizes;
  for (std::size_t size = plan_.nodes.front().replicas_min; size <= hosts_; ++size) {
    if (size != one && size != other) sizes.insert(sizes.end(), 1 + size % 2, size);
  }
  return sizes.empty() ? one : sizes[static_cast<std::size_t>(random_.below(sizes.size()))];
}

void size_story::next_change() {
  const std::size_t present = changes_.size();
  const std::size_t size = size_other_than(present, present);
  const std::size_t rival = size_other_than(size, present);
  const std::uint64_t kind = random_.below(7);
  if (kind == 0 && rival != size) return changes_.resize_twice(size, rival);
  if (kind == 1) return changes_.resize_and_undo(size);
  if (kind <= 3 && present >= 3 && present < hosts_) return changes_.lose_voters(1);
  if (kind != 6 && size < present) return changes_.shrink_and_switch_off(size);
  changes_.resize(size);
}

/// Hosts that lose their directories bootstrap a chain by `expect`, so the operator has set it alike by then.
void size_story::before_event(bool has_damage) {
  if (has_damage) {
    for (std::size_t i = 0; i < hosts_; ++i) cluster_.machines()[i].config.expect = plan_.nodes[1].expect;
    changes_.checks_of_voters().allow_damage();
  }
  if (plan_.loses_originals || random_.chance(1, 3)) return;
  changes_.request_size(size_other_than(changes_.size(), changes_.size()));
  await_critical_moment();
}

bool size_story::is_true(const finding& what) {
  const std::vector<replication::member> voters = cluster_.machines().front().process->newest_view().voters;
  const auto is_crowded = [&](const machine& each) {
    return !zone_of(each).empty() && 2 * changes_.checks_of_voters().votes_in(zone_of(each), voters) >= voters.size();
  };
  return what.code == finding_code::zone_holds_majority && std::ranges::any_of(cluster_.machines(), is_crowded);
}

// --- faults ---

/// A hand-over takes only milliseconds, so a fault at a random time would hardly ever hit one.
void size_story::await_critical_moment() {
  const node_checks& checks = cluster_.checks();
  const auto hands_over = [epoch = checks.newest_view().epoch](const machine& each) {
    const auto& vote = each.directory.vote;
    return vote && vote->value.epoch > epoch && vote->has_hand_over();
  };
  const std::uint64_t kind = random_.below(4);
  const std::uint64_t views = checks.views().size() + random_.below(3);
  if (kind == 0) world_.run_until([&] { return checks.views().size() > views; }, 2s);
  if (kind >= 2) {
    world_.run_until([&] { return std::ranges::any_of(cluster_.machines(), hands_over); },
                     plan_.nodes.front().replace_after + 5s);
  }
  const std::uint64_t longest = std::uint64_t{1000} << random_.below(kind == 1 ? 11 : 5);
  world_.run_for(std::chrono::microseconds{random_.below(longest)});
}

void size_story::stage_fault() {
  const std::uint64_t kind = random_.below(8);
  if (kind < 2) return;
  await_critical_moment();
  if (kind == 2) return stall(cluster_.machines()[static_cast<std::size_t>(random_.below(hosts_))]);
  year_.next_event(detail::random{random_.next()});
}

/// Stops the process or the disk of a machine for a few seconds.
void size_story::stall(machine& at) {
  const duration length = std::chrono::milliseconds{random_.between(200, 6000)};
  const bool pauses = !plan_.has_log && random_.chance(2, 3);
  if (at.process == nullptr || !options_.has(pauses ? fault_family::pause : fault_family::disk)) return;
  cluster_.note(pauses ? "slow_processes" : "slow_disks", at);
  if (pauses) {
    at.process->modules().pause();
  } else {
    at.slow_down(length, world_.now() + length);
  }
  world_.run_for(length);
  if (pauses && at.process != nullptr) at.process->modules().resume();
}

}  // namespace artillery::sim
