#include "sim/host_pool.hpp"

#include <algorithm>
#include <cstring>
#include <span>
#include <stdexcept>
#include <utility>

namespace artillery::sim {
namespace {

constexpr std::uint32_t expiries_at_once_max = 10'000;
constexpr std::int32_t drift_ppm_max = 100'000;

bytes gather(bytes_view header, std::span<const bytes> body) {
  if (header.empty() && body.size() == 1) return body.front();
  std::size_t size = header.size();
  for (const bytes& slice : body) size += slice.size();
  bytes_buffer message{size};
  std::size_t at = 0;
  const auto put = [&](bytes_view part) {
    if (!part.empty()) std::memcpy(message.data() + at, part.data(), part.size());
    at += part.size();
  };
  put(header);
  for (const bytes& slice : body) put(slice);
  return std::move(message).freeze(size);
}

death planned_death(const planned_crash& plan) noexcept {
  return plan.when.machine_goes_dark ? death::of_machine : death::of_process;
}

std::optional<trace_event::kind> kind_of_input(event_kind what) noexcept {
  switch (what) {
    case event_kind::datagram: return trace_event::kind::datagram;
    case event_kind::frame: return trace_event::kind::frame;
    case event_kind::link:
    case event_kind::not_opened: return trace_event::kind::link;
    case event_kind::completed: return trace_event::kind::completed;
    case event_kind::call: return trace_event::kind::call;
    case event_kind::none:
    case event_kind::timer:  // reported when it is known to be valid
    case event_kind::scheduled:
    case event_kind::stream_timeout:
    case event_kind::stream_drain:
    case event_kind::part:
    case event_kind::wake: return std::nullopt;
  }
  return std::nullopt;
}

}  // namespace

/// Encodes what a program sends. Only bytes pass from one host to another.
class host_pool::sink final : public network_effects {
public:
  sink(host_pool& pool, host self) : pool_{pool}, self_{self}, state_{pool.hosts_[self]} {}

  using network_effects::send;
  void send(const connection& to, bytes_view header, std::span<const bytes> body) override {
    if (is_dead()) return;
    if (to.is_stream) {
      pool_.transport_.send_frame(self_, to.number, gather(header, body));
    } else {
      pool_.transport_.send_datagram(self_, to, gather(header, body));
    }
  }
  void open(std::uint64_t number, const endpoint& to) override {
    if (!is_dead()) pool_.transport_.open_stream(self_, number, to);
  }
  void close(std::uint64_t number) override {
    if (!is_dead()) pool_.transport_.close_stream(self_, number);
  }
  void persist(operation op, std::span<const bytes> slices) override {
    if (!is_dead()) pool_.persist(self_, op, gather({}, slices));
  }

private:
  /// Whether the host is dead. To be called once for each effect, since a planned crash counts the effects.
  bool is_dead() {
    if (state_.dying != death::none) return true;
    if (!state_.plan || !state_.plan->has_begun) return false;
    crash_point& when = state_.plan->when;
    if (when.effects == 0) {
      state_.dying = planned_death(*state_.plan);
      return true;
    }
    --when.effects;
    return false;
  }

  host_pool& pool_;
  host self_;
  host_state& state_;
};

/// Passes one input to a host's program.
template <class Handler>
void host_pool::handle(host which, Handler&& handler) {
  host_state& self = hosts_[which];
  if (self.dying != death::none) return;
  if (self.plan && self.handling == 0 && !self.plan->has_begun) {
    crash_point& when = self.plan->when;
    if (when.inputs == 0) {
      self.plan->has_begun = true;
    } else {
      --when.inputs;
    }
  }
  ++self.handling;
  sink out{*this, which};
  handler(*self.program, self.clock.local(time_.now()), out);
  if (--self.handling != 0) return;
  if (self.plan && self.plan->has_begun && self.dying == death::none) self.dying = planned_death(*self.plan);
  if (self.dying != death::none) return end_life(which);
  arm(which);
}

/// Sets a timer for the program's next deadline. Called after every input. If an earlier timer is set, nothing changes:
/// when it fires, it looks at the deadline again.
void host_pool::arm(host which) {
  host_state& self = hosts_[which];
  if (self.program == nullptr || self.holds_input()) return;
  const auto local_deadline = self.program->next_deadline();
  if (!local_deadline) return;
  const time_point deadline = self.clock.true_at(*local_deadline);
  if (self.armed && *self.armed <= deadline) return;
  self.armed = std::max(deadline, time_.now());
  time_.push(*self.armed, transport_.event_for(which, event_kind::timer, ++self.timer));
}

void host_pool::restart(host which, std::unique_ptr<program> what) {
  host_state& self = hosts_[which];
  if (self.program != nullptr) throw std::logic_error{"the host is up already"};
  self.program = std::move(what);
  transport_.listen(which);
  self.last_expiry = {};
  self.expiries_at_once = 0;
  std::vector<bytes> found;
  if (self.disk) found = self.disk->read_back(disk_faults_of(which), time_.counters());
  const std::size_t kept = self.program->recover(found);
  if (self.disk) self.disk->truncate(kept);
  time_.show(trace_event::kind::start, which);
  handle(which, [](program& p, time_point at, network_effects& out) { p.start(at, out); });
}

void host_pool::call(host which, program_call what) {
  host_state& self = hosts_[which];
  time_.trace().add(event_kind::call).add(which);
  if (!self.holds_input()) {
    time_.show(trace_event::kind::call, which);
    return handle(which, what);
  }
  const std::uint64_t number = time_.next_call();
  calls_.emplace(number, std::move(what));
  self.held.push_back(transport_.event_for(which, event_kind::call, number));
}

void host_pool::expire(host which) {
  host_state& self = hosts_[which];
  self.armed.reset();
  const auto deadline = self.program->next_deadline();
  if (!deadline || *deadline > self.clock.local(time_.now())) return arm(which);
  self.expiries_at_once = self.last_expiry == time_.now() ? self.expiries_at_once + 1 : 0;
  self.last_expiry = time_.now();
  if (self.expiries_at_once > expiries_at_once_max) throw std::logic_error{"a program's deadline does not move on"};
  time_.show(trace_event::kind::timer, which);
  handle(which, [](program& p, time_point at, network_effects& out) { p.expire(at, out); });
}

void host_pool::set_clock_drift(host which, std::int32_t ppm) {
  if (ppm > drift_ppm_max || ppm < -drift_ppm_max) throw std::logic_error{"no clock is as bad as that"};
  hosts_[which].clock.drift(ppm, time_.now());
  arm(which);
}

void host_pool::show_input(const event& what) {
  const auto kind = kind_of_input(what.kind);
  if (!time_.is_watched() || !kind) return;
  trace_event shown{.what = *kind, .where = what.at, .on = what.from, .state = what.state};
  shown.message = what.message.view();
  if (what.kind == event_kind::datagram) {
    shown.other = transport_.host_at(what.from.peer);
  } else if (what.kind != event_kind::completed && what.kind != event_kind::call) {
    shown.other = transport_.peer_of(what.at, what.from.number);
    if (!shown.other) return;  // closed by its program meanwhile: no input
  }
  time_.show(shown);
}

void host_pool::deliver(event& what) {
  host_state& to = hosts_[what.at];
  show_input(what);
  switch (what.kind) {
    case event_kind::frame:
      if (!transport_.peer_of(what.at, what.from.number)) return;  // closed by its program meanwhile
      [[fallthrough]];
    case event_kind::datagram:
      return handle(what.at, [&](program& p, time_point at, network_effects& out) {
        p.receive(what.from, what.message, at, out);
      });
    case event_kind::link:
      if (!transport_.peer_of(what.at, what.from.number)) return;  // closed by its program meanwhile: nothing to report
      if (what.state == link_state::down) transport_.remove_stream(what.at, what.from.number);
      return handle(what.at,
                    [&](program& p, time_point at, network_effects& out) { p.link(what.from, what.state, at, out); });
    case event_kind::not_opened:
      if (!transport_.remove_stream(what.at, what.from.number)) return;
      return handle(what.at,
                    [&](program& p, time_point at, network_effects& out) { p.not_opened(what.from, at, out); });
    case event_kind::part:
      if (!transport_.peer_of(what.at, what.from.number)) return;  // closed by its program meanwhile
      return handle(what.at, [&](program& p, time_point at, network_effects& out) {
        p.transfer(what.from, transfer::arriving, at, out);
      });
    case event_kind::completed:
      return handle(what.at, [&](program& p, time_point at, network_effects& out) {
        p.completed(what.from.number, to_error_code(what.error), at, out);
      });
    case event_kind::call: {
      const auto found = calls_.find(what.from.number);
      const auto run = std::move(found->second);
      calls_.erase(found);
      return handle(what.at, run);
    }
    case event_kind::timer:
      if (what.from.number == to.timer) expire(what.at);
      return;
    case event_kind::none:
    case event_kind::scheduled:
    case event_kind::stream_timeout:
    case event_kind::stream_drain:
    case event_kind::wake: return;
  }
}

void host_pool::route(event what) {
  host_state& to = hosts_[what.at];
  const bool meant_for_another_life = what.kind != event_kind::datagram && what.life != transport_.life_of(what.at);
  if (to.program == nullptr || meant_for_another_life) {
    if (what.kind == event_kind::datagram) ++time_.counters().datagrams_lost;
    if (what.kind == event_kind::call) calls_.erase(what.from.number);
    return;
  }
  // Events that machines and networks handle themselves, whether the process runs or not.
  switch (what.kind) {
    case event_kind::completed:
      what.error = to.disk->finish();
      if (what.error != disk_error::none) ++time_.counters().disk_errors;
      break;
    case event_kind::stream_timeout: return transport_.give_up_stream(what.at, what.from.number);
    case event_kind::stream_drain: return transport_.continue_draining(what.at, what.from.number);
    case event_kind::wake: return wake(what.at);
    default: break;
  }
  give(std::move(what));
}

/// Passes an event to the program as soon as it can receive it.
void host_pool::give(event what) {
  host_state& to = hosts_[what.at];
  if (to.holds_input()) {
    to.held.push_back(std::move(what));
  } else if (awaits_acceptance(what)) {
    to.unaccepted.push_back(std::move(what));
  } else {
    deliver(what);
  }
}

bool host_pool::awaits_acceptance(const event& what) const {
  const bool of_stream = what.kind == event_kind::frame || what.kind == event_kind::link;
  if (!of_stream || what.from.outgoing()) return false;
  const host_state& at = hosts_[what.at];
  if (transport_.is_out_of_descriptors(what.at) && what.kind == event_kind::link && what.state == link_state::up)
    return true;
  return std::any_of(at.unaccepted.begin(), at.unaccepted.end(),
                     [&](const event& earlier) { return earlier.from.number == what.from.number; });
}

void host_pool::exhaust_descriptors(host which) {
  if (!hosts_[which].is_up() || transport_.is_out_of_descriptors(which)) return;
  transport_.set_out_of_descriptors(which, true);
  time_.show({.what = trace_event::kind::note, .where = which, .text = "out of descriptors", .value = which});
}

void host_pool::free_descriptors(host which) {
  if (!transport_.is_out_of_descriptors(which)) return;
  transport_.set_out_of_descriptors(which, false);
  time_.show({.what = trace_event::kind::note, .where = which, .text = "has descriptors again", .value = which});
  const std::uint32_t life = transport_.life_of(which);
  for (event& what : std::exchange(hosts_[which].unaccepted, {})) {
    if (hosts_[which].program != nullptr && transport_.life_of(which) == life) give(std::move(what));
  }
}

void host_pool::pause(host which) {
  host_state& self = hosts_[which];
  if (!self.is_up() || self.paused) return;
  ++time_.counters().pauses;
  self.paused = true;
  time_.show(trace_event::kind::pause, which);
}

void host_pool::resume(host which) {
  host_state& self = hosts_[which];
  if (!self.paused) return;
  self.paused = false;
  time_.show(trace_event::kind::resume, which);
  if (!self.wakes_at) release_held(which);
}

void host_pool::suspend(host which, duration length) {
  host_state& self = hosts_[which];
  const time_point until = time_.now() + length;
  if (!self.is_up() || (self.wakes_at && *self.wakes_at >= until)) return;
  ++time_.counters().suspensions;
  self.wakes_at = until;
  time_.show(trace_event::kind::suspend, which);
  time_.push(until, event{.kind = event_kind::wake, .life = transport_.life_of(which), .at = which});
}

/// Delivers all input that was held back, in the order of its arrival. One of the handlers may pause the host again.
void host_pool::release_held(host which) {
  host_state& self = hosts_[which];
  const std::uint32_t life = transport_.life_of(which);
  std::deque<event> held = std::exchange(self.held, {});
  for (event& what : held) {
    if (self.program != nullptr && (what.kind == event_kind::datagram || what.life == life)) {
      give(std::move(what));
    } else if (what.kind == event_kind::call) {
      calls_.erase(what.from.number);
    }
  }
  arm(which);
}

void host_pool::wake(host which) {
  host_state& self = hosts_[which];
  if (!self.wakes_at || *self.wakes_at > time_.now()) return;
  self.wakes_at.reset();
  time_.show(trace_event::kind::wake, which);
  if (!self.paused) release_held(which);
}

void host_pool::crash_at_event(host which, const crash_point& when, std::function<void()> then) {
  if (!hosts_[which].is_up()) throw std::logic_error{"the host is down already"};
  hosts_[which].plan = std::make_unique<planned_crash>(planned_crash{when, std::move(then)});
}

/// The host is dead from now on. The rest of the input that it is handling has no effect.
void host_pool::die(host which, death how) {
  host_state& self = hosts_[which];
  if (self.program == nullptr || self.dying != death::none) throw std::logic_error{"the host is down already"};
  self.dying = how;
  if (self.handling == 0) end_life(which);
}

void host_pool::end_life(host which) {
  host_state& self = hosts_[which];
  const bool goes_dark = self.dying == death::of_machine;
  ++time_.counters().crashes;
  time_.trace().add(which).add(self.dying);
  time_.show(goes_dark ? trace_event::kind::power_off : trace_event::kind::crash, which);
  transport_.close_all(which, goes_dark);
  if (self.disk) self.disk->crash(time_.counters());
  for (const event& held : self.held) {
    if (held.kind == event_kind::call) calls_.erase(held.from.number);
  }
  self.held.clear();
  self.unaccepted.clear();
  self.program.reset();
  self.paused = false;
  self.wakes_at.reset();
  self.dying = death::none;
  self.armed.reset();
  transport_.next_life(which, goes_dark);
  const auto plan = std::exchange(self.plan, nullptr);
  if (plan && plan->has_begun && plan->then) time_.schedule(time_.now(), std::move(plan->then));
}

sim::disk& host_pool::disk_of(host which) {
  auto& place = hosts_[which].disk;
  if (!place) place = std::make_unique<sim::disk>(detail::mix64(seed_ ^ detail::mix64(which)));
  return *place;
}

const sim::disk_faults& host_pool::disk_faults_of(host which) const noexcept {
  const auto& own = hosts_[which].own_disk_faults;
  return own ? *own : disk_faults_;
}

void host_pool::set_disk(host which, const std::vector<bytes>& records) {
  if (hosts_[which].program != nullptr) throw std::logic_error{"the host is up"};
  disk_of(which).replace(records);
}

void host_pool::persist(host which, operation op, bytes record) {
  ++time_.counters().persists;
  const time_point end = disk_of(which).persist(std::move(record), time_.now(), disk_faults_of(which));
  time_.push(end, transport_.event_for(which, event_kind::completed, op));
}

}  // namespace artillery::sim
