#include "disk_trials.hpp"

#include <algorithm>
#include <cstdio>
#include <stdexcept>
#include <utility>

#include "data_directory.hpp"
#include "floors.hpp"
#include "process_usage.hpp"
#include "processor_time.hpp"
#include "support/percentile.hpp"

namespace peers::storage {
namespace {

using artillery::clock;
using artillery::time_point;

double sum_of_rates(const contender& of) {
  double sum = 0;
  for (const measurement& round : of.rounds) sum += round.per_second;
  return sum;
}

/// Latencies in milliseconds.
struct around_checkpoints {
  std::vector<double> during;
  std::vector<double> before;
};

/// Writes until each round has had a checkpoint. Returns the 99th percentiles of the rounds.
around_checkpoints write_through_checkpoints(const trial_context& trial, const artillery_servers& chain,
                                             const client_maker& writers) {
  constexpr std::chrono::minutes limit_for_each{2};
  around_checkpoints found;
  around_checkpoints writes;  // all of this round
  bool is_during = false;
  time_point deadline = clock::now() + limit_for_each;
  const auto observe = [&](time_point began, std::size_t /*count*/) {
    (is_during ? writes.during : writes.before).push_back(1000 * seconds(clock::now() - began));
  };
  run_while(trial.at, writers, {16}, observe, [&] {
    if (clock::now() > deadline) throw std::runtime_error{"no replica completed a checkpoint within two minutes"};
    const bool was_during = std::exchange(is_during, chain.is_checkpointing());
    // The replicas may start one shortly after the other. That is one round, since few writes come between them.
    if (!was_during || is_during || writes.before.size() < 1000) return true;
    found.during.push_back(support::percentile(writes.during, 0.99));
    found.before.push_back(support::percentile(writes.before, 0.99));
    writes = {};
    deadline = clock::now() + limit_for_each;
    return found.during.size() < trial.plan.rounds;
  });
  return found;
}

}  // namespace

void durable_writes(trial_context& trial) {
  const lineup systems{trial, durability::fsync};
  const bare_chain one_thread{trial.at, "sync"};
  const bare_chain two_threads{trial.at, "thread"};
  for (const load& with : trial.among({load{1}, load{16}, load{64}, load{1, 64}})) {
    const std::size_t in_flight = with.clients * with.depth;
    std::vector<results::target> targets{{.at_least = 1, .of = systems.redis_name()}};
    if (in_flight > 1) targets.push_back({.at_least = 3, .of = "etcd"});
    std::vector<contender> all;
    for (const artillery_servers& chain : systems.chains) all.push_back(with_targets(chain.under({}), targets));
    systems.add_peers(all, {});
    if (trial.with_floors)
      all.insert(all.end(), {append_and_fsync(trial.at, in_flight), one_thread.writes(with), two_threads.writes(with)});
    take_turns(trial.at, trial.plan, with, all);
    if (trial.with_floors)
      all.erase(std::ranges::min_element(all.end() - 2, all.end(), {}, sum_of_rates));  // the slower bare chain
    trial.add_rates({"Durable writes", "Durable writes", with.text()}, all);
  }
}

void restarts(trial_context& trial) {
  std::deque<artillery_servers> agents;
  for (const build& each : trial.builds) agents.emplace_back(trial.at, each, 1, durability::fsync);
  std::optional<redis_servers> redis;
  if (trial.with_peers) redis.emplace(trial.at, 1, durability::fsync);
  const auto for_each_server = [&](const auto& action) {
    std::ranges::for_each(agents, action);
    if (redis) action(*redis);
  };
  for_each_server([&](const auto& server) {
    fill(trial.at, server.under({.keys = trial.objects}).clients, trial.objects);
    server.wait_until_at_rest();
  });
  for (std::size_t round = 0; round < trial.plan.rounds; ++round) {
    for_each_server([&](auto& server) {
      results::row system = server.under({}).row;
      system.guarantees = "One server, which logs each write with fsync.";
      system.settings = {{"objects", std::to_string(trial.objects)},
                         {"value_bytes", std::to_string(workload{}.value_size)}};
      trial.add({.group = "Restart",
                 .measure = "Time from a restart until the server answers",
                 .unit = "s",
                 .better = results::lower},
                system, {seconds(server.restart())});
      server.wait_until_at_rest();
    });
  }
}

void writes_during_checkpoints(trial_context& trial) {
  const workload work{.keys = 100'000, .value_size = 1000};
  const results::row measure{.group = "Checkpoints",
                             .measure = "99th percentile of write latency during a checkpoint",
                             .unit = "ms",
                             .better = results::lower};
  const std::string before = "before the checkpoint";
  for (const build& each : trial.builds) {
    const artillery_servers chain{trial.at, each, replicas, durability::fsync};
    const contender ours = with_targets(chain.under(work), {{.at_most = 3, .of = before, .in_every_round = true}});
    fill(trial.at, ours.clients, work.keys);
    chain.wait_until_at_rest();
    const around_checkpoints found = write_through_checkpoints(trial, chain, ours.clients);
    trial.add(measure, ours.row, found.during);
    if (!each.is_baseline) trial.add(measure, {.system = before, .is_floor = true}, found.before);
  }
}

void growth(trial_context& trial) {
  constexpr std::size_t steps = 10;
  constexpr double mebibyte = 1 << 20;
  constexpr double fixed_disk = 128;  // MiB
  const workload work{.keys = 5000};
  const artillery_servers chain{trial.at, trial.builds.front(), replicas, durability::fsync};
  double early_memory = 0;
  double memory = 0;
  double disk = 0;
  for (std::size_t step = 1; step <= steps; ++step) {
    fill(trial.at, chain.under(work).clients, trial.overwrites / steps);
    memory = 0;
    for (const pid_t each : chain.processes()) memory = std::max(memory, demo::usage_of(each).own_mebibytes);
    for (const std::string& each : chain.directories())
      disk = std::max(disk, static_cast<double>(size_of(each)) / mebibyte);
    if (step == steps / 5) early_memory = memory;
    std::fprintf(stderr, "growth: %zu writes; an agent has up to %.1f MiB of memory, and had %.1f MiB on disk\n",
                 step * (trial.overwrites / steps), memory, disk);
  }
  const auto measure = [&](const std::string& name) -> results::row {
    return {.group = "Overwrites",
            .measure = name + std::to_string(trial.overwrites) + " overwrites",
            .unit = "MiB",
            .better = results::lower};
  };
  const std::string early = "after a fifth";
  const double live = static_cast<double>(work.keys * work.object_size()) / mebibyte;
  trial.add(measure("Memory of an agent after "), {.targets = {{.at_most = 1.1, .of = early}}}, {memory});
  trial.add(measure("Memory of an agent after "), {.system = early, .is_floor = true}, {early_memory});
  trial.add(measure("Peak disk use of an agent during "), {.targets = {{.at_most = 2.5 * live + fixed_disk}}}, {disk});
}

}  // namespace peers::storage
