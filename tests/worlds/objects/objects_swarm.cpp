#include "worlds/objects/objects_swarm.hpp"

#include <algorithm>
#include <array>

#include "worlds/objects/objects_calls.hpp"

namespace artillery::sim {
namespace {

using namespace std::chrono_literals;

template <class T, std::size_t N>
T drawn_from(detail::random& random, const std::array<T, N>& choices) {
  return choices[static_cast<std::size_t>(random.below(N))];
}

/// Removes the conditions in which these users cannot work.
void spare_users(view_swarm& s) {
  s.forcing.reset();  // a forced chain may lack committed writes
  s.chain.readers = 0;
  s.chain.headless_client.reset();
  for (replica_driving& driving : s.chain.driving) driving.is_older = false;
  // Watches are strong reads, so a lease must outlast the way of its grant.
  s.authority.delay_max = std::min<duration>(s.authority.delay_max, 10ms);
  const duration grant_takes = s.voted ? 4 * (s.voted->links.delay_mean + s.voted->disks.delay_mean)  //
                                       : 2 * s.authority.delay_max;
  if (s.lease <= std::max<duration>(grant_takes, 4ms)) s.lease = 60ms;
}

void draw_object_limits(chain_swarm& s, detail::random random) {
  s.replica.history_bytes_max = drawn_from(random, std::array<std::size_t, 4>{2'000, 1'000'000, 1'000'000, 1'000'000});
  s.replica.watches_max = drawn_from(random, std::array<std::size_t, 2>{objects_mix::watches_max, 1000});
  s.replica.answer_bytes_max = std::max<std::size_t>(s.replica.answer_bytes_max, 1000);  // for a list of five keys
  s.replica.commands = simulated_commands();
  s.replica.value_size_max = drawn_from(random, std::array<std::size_t, 2>{64, 200});
  s.replica_values.fill(s.replica.value_size_max);
  s.client_values.fill(s.replica.value_size_max);
  s.operations = drawn_from(random, std::array<std::uint32_t, 3>{60, 120, 200});
  s.deadlines = drawn_from(random, std::array<std::uint64_t, 2>{30, 100});
  for (replica_driving& driving : s.driving) driving.store.is_ordered = random.chance(1, 2);
}

}  // namespace

objects_swarm draw_objects_swarm(std::uint64_t seed, const run_options& options) {
  const detail::random streams = detail::random{seed}.fork("objects swarm");
  objects_swarm s{draw_view_swarm(seed, options), {}};
  spare_users(s.views);
  draw_object_limits(s.views.chain, streams.fork("limits"));
  detail::random random = streams.fork("mix");
  s.mix.watches = static_cast<std::size_t>(random.between(1, objects_mix::watches_max));
  s.mix.lifetime_max = drawn_from(random, std::array<duration, 5>{0ms, 30ms, 300ms, 300ms, 1500ms});
  s.mix.has_sessions = random.chance(2, 3) && s.mix.lifetime_max > 0ms;
  // Few runs have uploads, since the chain keeps abandoned pieces for half a minute.
  s.mix.has_uploads = random.chance(1, 16);
  s.mix.has_full_disks = s.views.has_full_disks;
  return s;
}

objects_swarm failover_swarm(std::uint64_t seed, std::uint32_t failovers, bool has_disks) {
  constexpr duration period = 400ms;
  run_options options;
  options.families = 0;
  options.nodes = 3;
  options.time = period * (failovers + 1);
  objects_swarm s = draw_objects_swarm(seed, options);
  s.mix = {.watches = objects_mix::watches_max, .lifetime_max = 1s, .has_sessions = true, .watches_keep_up = true};

  view_swarm& views = s.views;
  views.spares = 0;
  views.lease = 60ms;
  views.leases = replication::lease_mode::timed;
  views.authority = {};
  views.voted.reset();
  views.stays_down.reset();
  views.same_names = false;
  views.sync_takes_max = has_disks ? std::optional<duration>{200us} : std::nullopt;
  views.faults.clear();
  for (std::uint32_t i = 0; i < failovers; ++i) {
    views.faults.push_back({.at = period * (i + 1), .what = view_fault::kind::fail_over, .length = 50ms, .draw = i});
  }

  chain_swarm& chain = views.chain;
  chain.fault_events.clear();
  chain.backups.clear();
  chain.driving.fill({});
  chain.faults = {};
  chain.clients = 2;
  chain.think_max = 20ms;
  chain.operations = static_cast<std::uint32_t>(2 * chain.fault_phase / chain.think_max);
  chain.replica.sessions_max = chain.replica.clients_max = 64;
  chain.replica.history_bytes_max = chain.replica.backlog_bytes_max = 1'000'000;
  chain.replica.replicas_wanted = chain.replicas;
  chain.replica.failed_after = 30ms;
  chain.replica.readmit_max = 40ms;
  return s;
}

}  // namespace artillery::sim
