#include "artillery/sim.hpp"

#include <chrono>
#include <set>
#include <stdexcept>
#include <string>
#include <utility>

#include "base/random.hpp"
#include "sim/host_pool.hpp"
#include "sim/timeline.hpp"
#include "sim/transport_layer.hpp"

namespace artillery::sim {
namespace {

/// A longer time could overflow a clock.
void check_length(const std::string& name, duration length) {
  if (length < duration::zero() || length > std::chrono::years{10})
    throw std::logic_error{"invalid " + name + ": expected a time between zero and ten years"};
}

void check_host(host which, std::size_t hosts) {
  if (which >= hosts) throw std::logic_error{"unknown host " + std::to_string(which) + ": expected a result of add"};
}

/// Difference between the wall clock and the world's time. Any date will do, if it is the same in every run: 2020-09-13
/// 12:26:40 UTC at time 0.
constexpr duration wall_clock_ahead = std::chrono::seconds{1'600'000'000};

}  // namespace

/// Each part uses only those before it.
struct world::state {
  state(std::uint64_t seed_, const link_faults& faults) : seed{seed_}, transport{time, seed_, faults} {}

  std::uint64_t seed;
  timeline time{seed};
  transport_layer transport;
  host_pool hosts{time, transport, seed};
  detail::random partitions = detail::random{seed}.fork("partitions");
};

world::world(std::uint64_t seed, const link_faults& faults) : state_{std::make_unique<state>(seed, faults)} {}
world::~world() = default;
world::world(world&&) noexcept = default;
world& world::operator=(world&&) noexcept = default;

time_point world::now() const noexcept {
  return state_->time.now();
}

host world::add(const endpoint& at, std::unique_ptr<program> what) {
  const host added = state_->transport.add(at);
  state_->hosts.add();
  restart(added, std::move(what));
  return added;
}

program* world::running(host which) noexcept {
  return state_->hosts[which].program.get();
}
const endpoint& world::at(host which) const noexcept {
  return state_->transport.address(which);
}
std::size_t world::hosts() const noexcept {
  return state_->hosts.size();
}
bool world::is_up(host which) const noexcept {
  return state_->hosts[which].is_up();
}
bool world::is_paused(host which) const noexcept {
  return state_->hosts[which].holds_input();
}

bool world::call(host which, std::function<void(program&, time_point, network_effects&)> what) {
  if (!is_up(which)) return false;
  state_->hosts.call(which, std::move(what));
  return true;
}

void world::crash(host which) {
  state_->hosts.die(which, death::of_process);
}
void world::power_off(host which) {
  state_->hosts.die(which, death::of_machine);
}

void world::crash_at_event(host which, const crash_point& when, std::function<void()> then) {
  state_->hosts.crash_at_event(which, when, std::move(then));
}
void world::restart(host which, std::unique_ptr<program> what) {
  state_->hosts.restart(which, std::move(what));
}
void world::pause(host which) {
  state_->hosts.pause(which);
}
void world::resume(host which) {
  state_->hosts.resume(which);
}
void world::suspend(host which, duration length) {
  state_->hosts.suspend(which, length);
}
void world::exhaust_descriptors(host which) {
  state_->hosts.exhaust_descriptors(which);
}
void world::free_descriptors(host which) {
  state_->hosts.free_descriptors(which);
}

void world::set_clock_drift(host which, std::int32_t ppm) {
  state_->hosts.set_clock_drift(which, ppm);
}
void world::stop_clock(host which, duration length) {
  check_host(which, hosts());
  check_length("length", length);
  state_->hosts.stop_clock(which, length);
}
time_point world::local_time(host which) const noexcept {
  return state_->hosts[which].clock.local(now());
}
std::chrono::sys_time<duration> world::wall_clock(host which) const noexcept {
  const host_state& self = state_->hosts[which];
  return std::chrono::sys_time<duration>{self.clock.local(now()).time_since_epoch() + wall_clock_ahead +
                                         self.wall_ahead};
}
void world::step_wall_clock(host which, duration by) {
  state_->hosts.step_wall_clock(which, by);
}

void world::cut(host from, host to) {
  state_->transport.network().cut(from, to);
  state_->time.show(trace_event::kind::cut, from, to);
}

void world::uncut(host from, host to) {
  state_->transport.network().uncut(from, to);
  state_->time.show(trace_event::kind::uncut, from, to);
  state_->transport.release_stalled(from);
}

void world::partition(const std::vector<host>& one_side, std::optional<host> bridge) {
  const std::set<host> side{one_side.begin(), one_side.end()};
  for (host inside : side) {
    for (host outside = 0; outside < hosts(); ++outside) {
      if (side.contains(outside) || inside == bridge || outside == bridge) continue;
      state_->transport.network().cut(inside, outside);
      state_->transport.network().cut(outside, inside);
    }
  }
  state_->time.show({.what = trace_event::kind::partition, .other = bridge, .side = one_side});
}

void world::isolate(host which) {
  partition({which});
}

std::vector<host> world::split() {
  std::vector<host> one_side;
  for (host each = 0; each < hosts(); ++each) {
    if (state_->partitions.chance(1, 2)) one_side.push_back(each);
  }
  partition(one_side);
  return one_side;
}

void world::hold(host from, host to) {
  state_->transport.network().hold(from, to);
  state_->time.show(trace_event::kind::hold, from, to);
}
void world::release(host from, host to) {
  state_->time.show(trace_event::kind::release, from, to);
  state_->transport.release(from, to);
}

void world::heal() {
  state_->transport.heal();
}

void world::swap_addresses(host one, host other, duration streams_break_after) {
  check_host(one, hosts());
  check_host(other, hosts());
  if (one == other) throw std::logic_error{"a host cannot swap addresses with itself: add a second one"};
  check_length("streams_break_after", streams_break_after);
  state_->transport.swap_addresses(one, other, streams_break_after);
}

void world::set_faults(const link_faults& faults) {
  state_->transport.set_faults(faults);
}
void world::set_faults(host from, host to, const link_faults& faults) {
  state_->transport.set_faults(from, to, faults);
}
void world::set_stream_timeout(duration timeout) {
  state_->transport.set_stream_timeout(timeout);
}

void world::set_stream_limits(const stream_limits& limits) {
  state_->transport.set_stream_limits(limits);
}

void world::inject(host to, const connection& from, bytes message) {
  ++state_->time.counters().garbage;
  const event_kind kind = from.is_stream ? event_kind::frame : event_kind::datagram;
  state_->time.push(
      now(),
      event{
          .kind = kind, .life = state_->transport.life_of(to), .at = to, .from = from, .message = std::move(message)});
}

void world::set_disk_faults(const disk_faults& faults) {
  state_->hosts.set_disk_faults(faults);
}
void world::set_disk_faults(host which, const disk_faults& faults) {
  state_->hosts.set_disk_faults(which, faults);
}
std::vector<bytes> world::disk(host which) const {
  const auto& place = state_->hosts[which].disk;
  return place ? place->durable() : std::vector<bytes>{};
}
void world::set_disk(host which, const std::vector<bytes>& records) {
  state_->hosts.set_disk(which, records);
}

void world::schedule(time_point when, std::function<void()> what) {
  state_->time.schedule(when, std::move(what));
}

bool world::step() {
  if (!state_->time.has_event_by(time_point::max())) return false;
  event next = state_->time.pop();
  const bool is_void = next.kind == event_kind::timer && next.from.number != state_->hosts[next.at].timer;
  if (is_void) return true;  // not part of the run
  state_->time.record(next);
  if (next.kind == event_kind::scheduled) {
    state_->time.run_scheduled(next);
  } else {
    state_->hosts.route(std::move(next));
  }
  return true;
}

void world::run_for(duration length) {
  const time_point end = now() + length;
  while (state_->time.has_event_by(end)) step();
  state_->time.advance_to(end);
}

bool world::run_until(const std::function<bool()>& done, duration deadline) {
  const time_point end = now() + deadline;
  if (done()) return true;
  while (state_->time.has_event_by(end)) {
    step();
    if (done()) return true;
  }
  state_->time.advance_to(end);
  return done();
}

std::uint64_t world::seed_for(std::string_view name) const noexcept {
  return detail::mix64(state_->seed) ^ detail::hash_name(name);
}
std::uint64_t world::trace_hash() const noexcept {
  return state_->time.trace().value();
}
void world::note(std::string_view what, std::uint64_t value) {
  state_->time.trace().add(what).add(value);
  state_->time.show({.what = trace_event::kind::note, .text = what, .value = value});
}
const world_counters& world::counters() const noexcept {
  return state_->time.counters();
}
void world::watch(watcher watch) {
  state_->time.watch(std::move(watch));
}

}  // namespace artillery::sim
