#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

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

/// Returns a row with a percentile of the times. `theirs` is empty without memberlist.
bench::row row_of_times(std::string measure, double share, const std::vector<double>& ours,
                        const std::vector<double>& theirs) {
  bench::row made = own_row(std::move(measure), "ms", support::percentile(ours, share));
  made.shows_percentiles = true;
  made.samples.push_back({"ours", ours});
  if (theirs.empty()) return made;
  made.peers.emplace_back("memberlist", support::percentile(theirs, share));
  made.samples.push_back({"memberlist", theirs});
  return made;
}

/// Sets the target to a multiple of the peer's figure, if there is one.
bench::row relative_to_peer(double factor, bench::row made) {
  if (!made.peers.empty()) made.target = factor * made.peers.front().second;
  return made;
}

}  // namespace

// memberlist runs only while it is measured, since its push-pulls take much processor time.
void measure_processes(const process_plan& plan, const process_site& site, std::vector<bench::row>& rows) {
  const std::string label = std::to_string(plan.members) + " processes: ";
  state_cluster stateless{library::ours, plan.members, {}, site};
  state_cluster ours{library::ours, plan.members, whole_state, site};
  auto last_start = clock::now();
  ours.wait(gossip_end);
  const std::vector<double> changes = time_writes(ours, small_change, plan.changes);
  const std::vector<double> rewrites = time_writes(ours, whole_state, (plan.changes + 3) / 4);
  ours.require("all changes", [&] { return ours.has_converged(); });

  std::vector<state_cluster*> clusters{&ours, &stateless};
  std::unique_ptr<state_cluster> theirs;
  std::vector<double> their_changes;
  if (plan.with_memberlist) {
    theirs = std::make_unique<state_cluster>(library::memberlist, plan.members, whole_state, site);
    clusters.push_back(theirs.get());
    last_start = clock::now();
    theirs->wait(gossip_end);
    their_changes = time_writes(*theirs, small_change, plan.changes);
  }
  rows.push_back(relative_to_peer(0.2, row_of_times(label + "a change at all, median", 0.5, changes, their_changes)));
  rows.push_back(row_of_times(label + "a write of 64 KiB at all, median", 0.5, rewrites, {}));

  ours.wait(gossip_end);
  ours.wait(last_start + push_pull_period - clock::now());  // memberlist has no push-pull in its first period
  const std::vector<double> idle = count_idle_bytes(clusters);
  bench::row with_state = own_row(label + "an idle member sends", "B/s", idle[0]);
  if (theirs) with_state.peers.emplace_back("memberlist", idle[2]);
  rows.push_back(relative_to_peer(0.05, std::move(with_state)));
  rows.push_back(own_row(label + "the same without any state", "B/s", idle[1]));
  rows.push_back(own_row(label + "idle with state / without", "x", idle[0] / idle[1], 1.1));

  const std::vector<double> their_joins = theirs ? time_newcomers(*theirs) : std::vector<double>{};
  theirs.reset();
  rows.push_back(row_of_times(label + "a newcomer has all, slowest", 1, time_newcomers(ours), their_joins));
  rows.back().target = 1'000;
}

}  // namespace peers
