#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "floor_row.hpp"
#include "state_cluster.hpp"
#include "state_trials.hpp"
#include "support/percentile.hpp"

namespace peers {

namespace {

using artillery::clock;
using namespace std::chrono_literals;

constexpr write_shape whole_state{"key", 64, 1'024};
constexpr write_shape small_change{"status", 1, 64};
constexpr auto push_pull_period = 30s;  // of both libraries, up to 32 members
constexpr auto gossip_end = 3s;         // after this time, nobody repeats earlier news

/// Returns the time of each write until it is at all members, in ms. A missing one counts with the time waited.
std::vector<double> time_writes(state_cluster& cluster, const write_shape& shape, std::size_t count) {
  constexpr auto spacing = 230ms;  // no multiple of the gossip interval
  std::vector<std::pair<artillery::time_point, std::string>> writes;
  for (std::size_t i = 0; i < count; ++i) {
    const auto began = clock::now();
    writes.emplace_back(began, cluster.write(i % cluster.members(), shape));
    cluster.wait(spacing);
  }
  cluster.wait(5s, [&] { return cluster.has_converged(); });
  // An overloaded peer would make any target easy.
  const auto missing =
      std::ranges::count_if(writes, [&](const auto& each) { return !cluster.last_arrival(each.second); });
  if (static_cast<std::size_t>(missing) > count / 4) {
    throw std::runtime_error{std::string{to_string(cluster.processes().of())} + ": " + std::to_string(missing) +
                             " of " + std::to_string(count) +
                             " writes did not reach all members; repeat on an idle machine"};
  }
  std::vector<double> times;
  for (const auto& [began, event] : writes)
    times.push_back(in_ms(cluster.last_arrival(event).value_or(clock::now()) - began));
  return times;
}

std::vector<double> time_newcomers(state_cluster& cluster) {
  std::vector<double> times;
  for (std::size_t i = 0; i < state_cluster::newcomers_max; ++i) {
    times.push_back(in_ms(cluster.add_newcomer()));
    cluster.wait(500ms);
  }
  return times;
}

/// Returns the bytes that a member of each cluster sends in a second.
std::vector<double> count_idle_bytes(const std::vector<state_cluster*>& clusters) {
  std::vector<std::uint64_t> before;
  for (const state_cluster* each : clusters) before.push_back(each->processes().network().bytes_sent());
  const auto began = clock::now();
  clusters.front()->wait(push_pull_period);
  const double length_s = in_ms(clock::now() - began) / 1e3;
  std::vector<double> rates;
  for (std::size_t i = 0; i < clusters.size(); ++i) {
    const std::uint64_t sent = clusters[i]->processes().network().bytes_sent() - before[i];
    rates.push_back(static_cast<double>(sent) / static_cast<double>(clusters[i]->members()) / length_s);
    clusters[i]->wait({});  // throws if a process has ended
  }
  return rates;
}

/// Returns a row with a percentile of the times.
results::row row_of_times(const std::string& measure, library of, double share, const std::vector<double>& times) {
  results::row made = own_row(measure, "ms", support::percentile(times, share));
  made.system = system_of(of);
  made.percentiles = results::percentiles_of(times);
  return made;
}

/// `rates` has the traffic of artillery with state, without state, and optionally that of memberlist.
void add_idle_rows(results::run& run, const std::string& measure, const std::vector<double>& rates) {
  results::row ours = own_row(measure, "bytes", rates[0]);
  const results::row stateless = bench::floor_row(ours, "without state", rates[1]);
  ours.targets.push_back({.at_most = 1.1, .of = stateless.system});
  if (rates.size() > 2) {
    results::row theirs = own_row(measure, ours.unit, rates[2]);
    theirs.system = system_of(library::memberlist);
    ours.targets.push_back({.at_most = 0.05, .of = theirs.system});
    run.add(theirs);
  }
  run.add(ours);
  run.add(stateless);
}

}  // namespace

// memberlist runs only while it is measured, since its push-pulls take much processor time.
void measure_processes(const process_plan& plan, const process_site& site, results::run& run) {
  const std::string label = ", " + std::to_string(plan.members) + " processes";
  state_cluster stateless{library::ours, plan.members, {}, site};
  state_cluster ours{library::ours, plan.members, whole_state, site};
  auto last_start = clock::now();
  ours.wait(gossip_end);
  const std::vector<double> changes = time_writes(ours, small_change, plan.changes);
  const std::vector<double> rewrites = time_writes(ours, whole_state, (plan.changes + 3) / 4);
  ours.require("all changes", [&] { return ours.has_converged(); });

  std::vector<state_cluster*> clusters{&ours, &stateless};
  std::unique_ptr<state_cluster> theirs;
  results::row change =
      row_of_times("Median time for a change to reach all members" + label, library::ours, 0.5, changes);
  if (plan.with_memberlist) {
    theirs = std::make_unique<state_cluster>(library::memberlist, plan.members, whole_state, site);
    clusters.push_back(theirs.get());
    last_start = clock::now();
    theirs->wait(gossip_end);
    run.add(row_of_times(change.measure, library::memberlist, 0.5, time_writes(*theirs, small_change, plan.changes)));
    change.targets = {{.at_most = 0.2, .of = system_of(library::memberlist)}};
  }
  run.add(change);
  run.add(row_of_times("Median time for a write of 64 KiB to reach all members" + label, library::ours, 0.5, rewrites));

  ours.wait(gossip_end);
  ours.wait(last_start + push_pull_period - clock::now());  // memberlist has no push-pull in its first period
  add_idle_rows(run, "Traffic per second of an idle member with 64 KiB of state" + label, count_idle_bytes(clusters));

  const std::string joining = "Longest time until a new member has all state" + label;
  if (theirs) run.add(row_of_times(joining, library::memberlist, 1, time_newcomers(*theirs)));
  theirs.reset();
  results::row join = row_of_times(joining, library::ours, 1, time_newcomers(ours));
  join.targets = {{.at_most = 1'000}};
  run.add(join);
}

}  // namespace peers
