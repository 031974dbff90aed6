#include "trial.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace peers::storage {
namespace {

/// The clients run on one thread, which counts as saturated from this share of a CPU, as in `artillery bench`.
constexpr double saturated_generator = 0.8;
/// If it waits for a CPU for more than this share of the time, a lower share proves nothing.
constexpr double starved_generator = 0.25;

}  // namespace

std::vector<load> settings::among(std::vector<load> all) const {
  std::erase_if(all, [this](const load& each) {
    return !loads.empty() &&
           std::ranges::count(loads, std::to_string(each.clients) + 'x' + std::to_string(each.depth)) == 0;
  });
  if (all.empty()) throw std::runtime_error{"--loads names none of this trial's loads: expected some such as 1x1,64x1"};
  return all;
}

void trial_context::add(const results::row& measure, results::row system, const std::vector<double>& rounds) {
  system.group = measure.group;
  system.measure = measure.measure;
  system.unit = measure.unit;
  system.better = measure.better;
  found.add(std::move(system), rounds);
}

void trial_context::add(const results::row& measure, const contender& of, double measurement::* figure) {
  for (const measurement& round : of.rounds) add(measure, of.row, {round.*figure});
}

void trial_context::add_rates(const title& name, const std::vector<contender>& contenders,
                              const std::optional<results::target>& for_server_time) {
  const results::row rate{
      .group = name.group, .measure = name.operations + " per second, " + name.condition, .unit = "ops/s"};
  for (const contender& each : contenders) {
    for (const measurement& round : each.rounds) {
      results::row row = each.row;
      row.settings = {{"objects", std::to_string(name.data.keys)},
                      {"value_bytes", std::to_string(name.data.value_size)}};
      if (each.clients) {
        row.percentiles = round.latencies;
        row.percentile_unit = "us";
        row.generator_cpu = round.generator_cpu;
        const bool is_saturated = round.generator_cpu >= saturated_generator;
        if (is_saturated || round.generator_wait <= starved_generator) row.generator_limited = is_saturated;
      }
      add(rate, row, {round.per_second});
    }
  }
  if (!with_server_time && !for_server_time) return;
  const results::row time{.group = name.group,
                          .measure = name.operations + ", " + name.condition + ": server CPU time per operation",
                          .unit = "us",
                          .better = results::lower};
  for (contender each : contenders) {
    each.row.targets.clear();
    if (for_server_time && each.row.system.starts_with("artillery")) each.row.targets.push_back(*for_server_time);
    if (each.clients) add(time, each, &measurement::server_time);
  }
}

contender with_targets(contender ours, const std::vector<results::target>& targets) {
  if (!ours.row.is_floor) ours.row.targets = targets;
  return ours;
}

contender as_baseline(contender ours, const std::string& name) {
  ours.row.system = name;
  ours.row.is_floor = true;
  return ours;
}

lineup::lineup(const trial_context& trial, durability mode, peer_set wanted) {
  std::vector<contender> writers;
  writers.reserve(trial.builds.size());
  for (const build& each : trial.builds)
    writers.push_back(chains.emplace_back(trial.at, each, replicas, mode).under({}));
  if (trial.with_peers && wanted != peer_set::none) redis.emplace(trial.at, replicas, mode);
  if (trial.with_peers && wanted == peer_set::redis_and_etcd) etcd.emplace(trial.at, mode);
  add_peers(writers, {});
  for (const contender& each : writers) fill(trial.at, each.clients, workload{}.keys);
}

void lineup::add_peers(std::vector<contender>& to, const workload& work) const {
  if (redis) to.push_back(redis->under(work));
  if (etcd) to.push_back(etcd->under(work));
}

}  // namespace peers::storage
