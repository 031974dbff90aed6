#include "worlds/chain/chain_swarm.hpp"

#include <algorithm>
#include <chrono>
#include <string>

#include "worlds/chain/chain_stranger.hpp"

namespace artillery::sim {
namespace {

using namespace std::chrono_literals;

template <class T, std::size_t N>
T one_of(detail::random& random, const std::array<T, N>& choices) {
  return choices[static_cast<std::size_t>(random.below(N))];
}

duration below(detail::random& random, duration bound) {
  return duration{static_cast<duration::rep>(random.below(static_cast<std::uint64_t>(bound.count())))};
}

void draw_families(chain_swarm& s, detail::random random) {
  constexpr std::array<std::pair<fault_family, std::uint64_t>, 11> per_cent{{{fault_family::reset, 50},
                                                                             {fault_family::congestion, 25},
                                                                             {fault_family::clog, 30},
                                                                             {fault_family::slow_link, 50},
                                                                             {fault_family::partition, 40},
                                                                             {fault_family::one_way, 40},
                                                                             {fault_family::pause, 50},
                                                                             {fault_family::crash, 35},
                                                                             {fault_family::restart, 60},
                                                                             {fault_family::clock, 40},
                                                                             {fault_family::garbage, 30}}};
  for (const auto& [family, chance] : per_cent) {
    if (random.chance(chance, 100)) s.families |= 1U << static_cast<unsigned>(family);
  }
  if (random.chance(1, 12)) s.families = 0;
}

void draw_sizes(chain_swarm& s, detail::random random) {
  s.replicas = one_of<std::size_t>(random, std::array<std::size_t, 7>{1, 2, 3, 3, 3, 4, 5});
  s.clients = static_cast<std::uint32_t>(random.between(1, 3));
  s.readers = one_of(random, std::array<std::uint32_t, 4>{0, 1, 1, 2});
  s.keys = random.between(1, 4);
  s.operations = one_of(random, std::array<std::uint32_t, 8>{2, 20, 60, 100, 150, 150, 200, 300});
  s.depth = static_cast<std::uint32_t>(random.between(1, 5));
  s.batch = one_of(random, std::array<std::uint32_t, 3>{1, 1, 4});
  s.think_max = one_of(random, std::array<duration, 3>{400us, 2ms, 20ms});
}

void draw_mix(chain_swarm& s, detail::random random) {
  s.writes = random.between(20, 80);
  s.erases = random.between(0, 40);
  s.conditions = random.between(0, 60);
  s.weak_reads = random.chance(1, 3) ? 0 : random.between(10, 70);
  s.tries = random.between(0, 100);
  s.cancels = random.chance(1, 2) ? 0 : random.between(5, 50);
  s.deadlines = random.chance(1, 2) ? 0 : random.between(5, 60);
  s.value_max = one_of(random, std::array<std::uint64_t, 3>{8, 100, 3000});
  if (random.chance(1, 10)) s.reads = replication::read_mode::tail_only;
  s.drift_ppm = one_of(random, std::array<std::uint32_t, 3>{500, 500, 200'000});
}

void draw_limits(chain_swarm& s, detail::random random) {
  s.client.writes_in_flight_max = one_of(random, std::array<std::size_t, 3>{1, 3, 64});
  s.client.write_bytes_in_flight_max = one_of(random, std::array<std::size_t, 3>{1, 2000, 1'000'000});
  s.client.reads_in_flight_max = one_of(random, std::array<std::size_t, 3>{1, 3, 64});
  s.client.attempt_timeout = one_of(random, std::array<duration, 3>{20ms, 100ms, 500ms});
  s.client.silence_max = one_of(random, std::array<duration, 2>{200ms, 1s});
  s.client.reconnect_min = 5ms;
  s.client.reconnect_max = 100ms;
  const std::size_t room = one_of(random, std::array<std::size_t, 2>{0, 200});
  s.replica.results_per_session_max = s.client.writes_in_flight_max + room;
  s.replica.window_bytes_max = one_of(random, std::array<std::size_t, 4>{1, 300, 3000, 1'000'000});
  s.replica.link_bytes_max = one_of(random, std::array<std::size_t, 3>{1, 1000, 1'000'000});
  s.replica.append_bytes_max = one_of(random, std::array<std::size_t, 3>{1, 1000, 100'000});
  s.replica.answer_bytes_max = one_of(random, std::array<std::size_t, 2>{1, 1'000'000});
  s.replica.waiting_reads_max = one_of(random, std::array<std::size_t, 2>{1, 1000});
  const std::size_t spare = one_of(random, std::array<std::size_t, 3>{0, 1, 60});
  // With fewer sessions than clients, the clients end each other's sessions.
  const std::size_t few = random.chance(1, 4) ? 1 : 0;
  s.replica.sessions_max = std::max<std::size_t>(1, s.clients + spare - few);
  s.replica.clients_max = s.clients + 1 + spare;
  s.replica.silence_max = one_of(random, std::array<duration, 2>{200ms, 1s});
  s.replica.client_silence_max = one_of(random, std::array<duration, 2>{200ms, 3s});
  s.replica.stopped_after = 500ms;
  s.replica.history_bytes_max = 0;  // nobody watches
  s.replica.reconnect_min = one_of(random, std::array<duration, 2>{300us, 5ms});
  s.replica.reconnect_max = 100ms;
}

void draw_driving(chain_swarm& s, detail::random random) {
  replica_driving common;
  common.flush_delay = one_of(random, std::array<duration, 3>{0us, 50us, 400us});
  common.read_pause_max = one_of(random, std::array<duration, 3>{0us, 300us, 20ms});
  common.step_takes_max = one_of(random, std::array<duration, 3>{0us, 100us, 30ms});
  const bool late_views = random.chance(1, 4);
  const bool leases_end = random.chance(1, 6);
  const std::uint64_t drift_max = std::min<std::uint64_t>(s.drift_ppm, 1000);
  for (std::int32_t& drift : s.clock_drift) {
    drift = static_cast<std::int32_t>(random.below(2 * drift_max + 1)) - static_cast<std::int32_t>(drift_max);
  }
  for (replica_driving& driving : s.driving) {
    driving = common;
    const duration late = below(random, 100ms);
    const duration lease = 1ms + below(random, 400ms);
    const duration asked_before = below(random, 20ms);
    const bool ends = random.chance(1, 2);
    if (late_views) driving.adopt_delay = late;
    driving.asked_before = asked_before;
    if (leases_end && ends) driving.lease = lease;
  }
}

void draw_network(chain_swarm& s, detail::random random) {
  s.faults.delay_min = one_of(random, std::array<duration, 2>{20us, 100us});
  s.faults.delay_mean = one_of(random, std::array<duration, 3>{50us, 400us, 3ms});
  s.slow = s.faults;
  s.slow.delay_min = one_of(random, std::array<duration, 3>{1ms, 4ms, 15ms});
  s.faults.stream_bytes_per_ms = one_of(random, std::array<std::uint64_t, 3>{100, 1000, 10'000});
  s.streams.queue_bytes_high = one_of(random, std::array<std::size_t, 3>{1, 1000, 100'000});
  s.streams.queue_bytes_low = s.streams.queue_bytes_high / 4;
  s.faults.stream_reset = one_of(random, std::array<std::uint32_t, 3>{2, 10, 40});
  const std::uint64_t slow_ways = random.between(1, 3);
  for (std::uint64_t i = 0; i < slow_ways; ++i) {
    const auto from = static_cast<host>(random.below(s.replicas + s.clients));
    const auto to = static_cast<host>(random.below(s.replicas + s.clients));
    if (from != to) s.slow_ways.emplace_back(from, to);
  }
  s.stream_timeout = one_of(random, std::array<duration, 2>{300ms, 2s});
  s.fault_phase = one_of(random, std::array<duration, 3>{50ms, 300ms, 2s});
}

/// Returns nothing for events that are no faults.
std::optional<fault_family> family_of(fault_event::kind what) noexcept {
  using kind = fault_event::kind;
  switch (what) {
    case kind::none:
    case kind::hint: return std::nullopt;
    case kind::suspend: return fault_family::clock;
    case kind::clog: return fault_family::clog;
    case kind::unknown_peer: return fault_family::garbage;
    case kind::cut_one_way: return fault_family::one_way;
    case kind::isolate:
    case kind::split:
    case kind::bridge:
    case kind::heal: return fault_family::partition;
    case kind::pause:
    case kind::resume: return fault_family::pause;
    case kind::crash_client:
    case kind::crash_client_midway:
    case kind::crash_replica:
    case kind::crash_replica_midway: return fault_family::crash;
    case kind::crash_replica_and_restart: return fault_family::restart;
  }
  return std::nullopt;
}

void draw_fault_events(chain_swarm& s, detail::random random) {
  using kind = fault_event::kind;
  // Crashes of replicas stop the chain, so they are rare.
  constexpr std::array<kind, 26> all{kind::suspend,
                                     kind::suspend,
                                     kind::clog,
                                     kind::clog,
                                     kind::cut_one_way,
                                     kind::cut_one_way,
                                     kind::isolate,
                                     kind::split,
                                     kind::bridge,
                                     kind::heal,
                                     kind::heal,
                                     kind::pause,
                                     kind::pause,
                                     kind::pause,
                                     kind::resume,
                                     kind::resume,
                                     kind::hint,
                                     kind::hint,
                                     kind::crash_client,
                                     kind::crash_client,
                                     kind::crash_client_midway,
                                     kind::crash_client_midway,
                                     kind::unknown_peer,
                                     kind::unknown_peer,
                                     kind::unknown_peer,
                                     kind::hint};
  constexpr std::array<kind, 3> replica_ends{kind::crash_replica, kind::crash_replica_midway,
                                             kind::crash_replica_and_restart};
  const auto fault_at = [&] { return below(random, s.fault_phase); };
  const std::uint64_t faults = random.below(24);
  for (std::uint64_t i = 0; i < faults; ++i) {
    const duration when = fault_at();
    const kind what = one_of(random, all);
    s.fault_events.push_back({when, what, random.next() >> 8U});
  }
  const auto lost = static_cast<std::uint32_t>(random.below(s.clients));
  if (random.chance(1, 4) && s.clients > 1) s.lost_client = lost;
  const std::uint64_t replica_crashes = random.chance(1, 3) ? random.between(1, 3) : 0;
  for (std::uint64_t i = 0; i < replica_crashes; ++i) {
    const duration when = fault_at();
    const kind what = one_of(random, replica_ends);
    s.fault_events.push_back({when, what, random.next() >> 8U});
  }
}

/// One object that all clients use, on a fast network with one slow link to or from the tail. Only such runs show the
/// difference between an answer that is recent enough and one that is not.
void draw_crowd(chain_swarm& s, detail::random random) {
  if (!random.chance(1, 5)) return;
  s.families |= 1U << static_cast<unsigned>(fault_family::slow_link);
  s.replicas = 3;
  s.clients = 3;
  s.keys = 1;
  s.operations = 280;
  s.depth = 5;
  s.think_max = 400us;
  s.writes = random.between(20, 50);
  s.weak_reads = 0;
  s.reads = replication::read_mode::apportioned;
  s.client.writes_in_flight_max = 64;
  s.client.write_bytes_in_flight_max = 1'000'000;
  s.client.reads_in_flight_max = 64;
  s.replica.results_per_session_max = 64;
  s.replica.waiting_reads_max = 1000;
  s.replica.sessions_max = 64;
  s.replica.clients_max = 64;
  s.faults.delay_min = 20us;
  s.faults.delay_mean = 50us;
  s.slow.delay_mean = one_of(random, std::array<duration, 2>{50us, 3ms});
  const host tail = 2;
  const auto other = static_cast<host>(random.below(2));
  s.slow_ways = {random.chance(3, 4) ? std::pair{tail, other} : std::pair{other, tail}};
}

/// Limits that should be the same everywhere, but differ, as while they are changed node by node. Some nodes run an
/// older release. These always have the usual limit: with a lower one than the others they would stop a chain whose
/// view never changes.
void draw_settings(chain_swarm& s, detail::random random) {
  const replication::replica_config usual;
  s.replica_values.fill(usual.value_size_max);
  s.client_values.fill(usual.value_size_max);
  const bool differ = random.chance(1, 3);
  for (std::size_t i = 0; i < chain_swarm::replicas_max; ++i) {
    const std::size_t limit = one_of(random, std::array<std::size_t, 3>{50, 1000, usual.value_size_max});
    const bool is_older = random.chance(1, 4);
    if (!differ) continue;
    s.driving[i].is_older = is_older;
    if (!is_older) s.replica_values[i] = limit;
  }
  for (std::size_t& limit : s.client_values) {
    const std::size_t drawn = one_of(random, std::array<std::size_t, 3>{50, 1000, usual.value_size_max});
    if (differ) limit = drawn;
  }
}

/// Users' stores may throw. Some throw so often that the chain works better without their replicas.
void draw_stores(chain_swarm& s, detail::random random) {
  if (!random.chance(1, 8)) return;
  for (replica_driving& driving : s.driving) {
    if (random.chance(1, 2)) continue;
    driving.store = {.throws = one_of(random, std::array<std::uint32_t, 4>{2, 20, 200, 1000})};
  }
}

/// Links so slow that a large value takes longer than a link may be silent.
void draw_slow_values(chain_swarm& s, detail::random random) {
  if (!random.chance(1, 12)) return;
  s.slow_values = true;
  s.families |= 1U << static_cast<unsigned>(fault_family::congestion);
  s.faults.stream_frames_take_time = true;
  s.faults.stream_bytes_per_ms = one_of(random, std::array<std::uint64_t, 2>{10, 30});
  s.value_max = 3000;
  s.operations = std::min<std::uint32_t>(s.operations, 20);
  s.slow_ways.clear();
  for (replica_driving& driving : s.driving) driving.is_older = false;
}

/// Removes what the options and the seed's own fault families exclude.
void restrict(chain_swarm& s, const run_options& options) {
  s.families &= options.families;
  if (!s.has(fault_family::reset)) s.faults.stream_reset = 0;
  if (!s.has(fault_family::congestion)) s.faults.stream_bytes_per_ms = 0;
  if (!s.has(fault_family::congestion)) s.slow_values = false;
  if (!s.has(fault_family::clog)) s.stalls_series = false;
  if (!s.has(fault_family::slow_link)) s.slow_ways.clear();
  if (!s.has(fault_family::clock)) {
    s.clock_drift.fill(0);
    for (replica_driving& driving : s.driving) {
      driving.step_takes_max = duration{0};
      driving.lease.reset();
    }
  }
  if (options.nodes) s.replicas = std::clamp<std::size_t>(*options.nodes, 1, chain_swarm::replicas_max);
  std::erase_if(s.slow_ways,
                [&](const auto& way) { return std::max(way.first, way.second) >= s.replicas + s.clients; });
  // Without its lease the tail answers no reads, and only a deadline ends them.
  if (s.driving[s.replicas - 1].lease) {
    s.deadlines = 100;
    s.deadline_max = 200ms;
  }
  if (options.time) s.fault_phase = *options.time;
  if (!s.has(fault_family::partition)) s.lost_client.reset();
  if (s.has(fault_family::garbage)) s.replica.clients_max += stranger_program::streams_max;
  for (fault_event& fault : s.fault_events) {
    const auto family = family_of(fault.what);
    if (fault.at >= s.fault_phase || (family && !s.has(*family))) fault.what = fault_event::kind::none;
  }
}

/// A client that cannot reach the head writes through the other replicas, unless one before them is of an older
/// release.
void draw_headless_client(chain_swarm& s, detail::random random) {
  const auto drawn = static_cast<std::uint32_t>(random.below(s.clients));
  const bool are_new = std::none_of(s.driving.begin(), s.driving.begin() + static_cast<std::ptrdiff_t>(s.replicas),
                                    [](const replica_driving& each) { return each.is_older; });
  const bool has_way = s.replicas > 1 && are_new && s.has(fault_family::partition) && drawn != s.lost_client;
  if (random.chance(1, 3) && has_way) s.headless_client = drawn;
}

void draw_tokens(chain_swarm& s, detail::random random) {
  if (random.chance(1, 3)) s.tokens = random.between(10, 100);
}

void draw_series(chain_swarm& s, detail::random random) {
  if (!random.chance(1, 3)) return;
  s.series = one_of(random, std::array<std::uint64_t, 3>{10, 30, 80});
  s.series_max = one_of(random, std::array<std::uint64_t, 3>{2, 5, 9});
  s.stalls_series = random.chance(1, 4);
}

/// A tail delays acknowledgements only where there is ample room, and while hardly anybody reads dirty objects.
void draw_ack_delay(chain_swarm& s, detail::random random) {
  const duration usual = s.replica.ack_delay_max;
  s.replica.ack_delay_max = one_of(random, std::array<duration, 4>{0ms, usual, usual, 40ms});
  if (!random.chance(1, 10)) return;
  s.replica.ack_delay_max = one_of(random, std::array<duration, 3>{usual, 10ms, 40ms});
  s.writes = one_of(random, std::array<std::uint64_t, 2>{98, 100});
  s.readers = 0;
  s.replica.window_bytes_max = one_of(random, std::array<std::size_t, 2>{20'000, 1'000'000});
  s.replica.link_bytes_max = 1'000'000;
}

}  // namespace

std::size_t chain_swarm::smallest_value_limit() const noexcept {
  return std::min(*std::min_element(replica_values.begin(), replica_values.end()),
                  *std::min_element(client_values.begin(), client_values.end()));
}

bool chain_swarm::a_lease_ends() const noexcept {
  return std::any_of(driving.begin(), driving.begin() + static_cast<std::ptrdiff_t>(replicas),
                     [](const replica_driving& each) { return each.lease.has_value(); });
}

chain_swarm draw_swarm(std::uint64_t seed, const run_options& options) {
  const detail::random streams = detail::random{seed}.fork("chain swarm");
  chain_swarm s;
  draw_families(s, streams.fork("families"));
  draw_sizes(s, streams.fork("sizes"));
  draw_mix(s, streams.fork("mix"));
  draw_limits(s, streams.fork("limits"));
  draw_driving(s, streams.fork("driving"));
  draw_network(s, streams.fork("network"));
  draw_fault_events(s, streams.fork("fault events"));
  draw_crowd(s, streams.fork("crowd"));
  draw_tokens(s, streams.fork("tokens"));
  draw_settings(s, streams.fork("settings"));
  draw_stores(s, streams.fork("stores"));
  draw_slow_values(s, streams.fork("slow values"));
  draw_series(s, streams.fork("series"));
  draw_ack_delay(s, streams.fork("ack delay"));
  restrict(s, options);
  draw_headless_client(s, streams.fork("headless client"));
  for (replica_driving& driving : s.driving) driving.store.until = s.fault_phase;
  // A static authority supports endless leases only.
  s.asks_authority = streams.fork("authority").chance(1, 8) && !s.a_lease_ends();
  return s;
}

}  // namespace artillery::sim
