#include "sim/runner/drawn_faults.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <limits>
#include <stdexcept>

#include "sim/runner/run_words.hpp"

namespace artillery::sim::running {
namespace {

constexpr std::uint32_t plan_drift_ppm_max = 100'000;
constexpr std::uint64_t fault_events_max = 1000;

/// The families whose faults begin and end at drawn times. Frequent ones occur several times.
constexpr std::array timed_families{fault_family::slow_link, fault_family::clog,       fault_family::partition,
                                    fault_family::partition, fault_family::one_way,    fault_family::crash,
                                    fault_family::crash,     fault_family::crash,      fault_family::pause,
                                    fault_family::clock,     fault_family::descriptors};

std::string name_of_host(host which) {
  return "h" + std::to_string(which);
}

}  // namespace

drawn_faults::drawn_faults(trial::state& of, fault_plan plan, duration length)
    : trial_{of},
      world_{of.world},
      plan_{std::move(plan)},
      length_{length},
      ends_at_{world_.now() + std::min(length, of.options.time.value_or(length))},
      streams_{of.next_stream("faults")},
      links_{plan_.links} {
  const auto allowed = parse_families(plan_.families);
  if (!allowed)
    throw std::logic_error{"invalid fault_plan::families '" + plan_.families + "': expected " + known_families()};
  if (plan_.length_max <= duration{0} || length < duration{0})
    throw std::logic_error{"fault_plan::length_max must be positive, and the length of the run must not be negative"};
  if (plan_.drift_ppm_max > plan_drift_ppm_max) throw std::logic_error{"fault_plan::drift_ppm_max is above 100000"};
  if (world_.hosts() == 0) throw std::logic_error{"the world has no hosts: add them before run_with_faults"};
  detail::random random = streams_.fork("families");
  for (std::size_t i = 0; i < fault_families; ++i) {
    const bool is_usual = static_cast<fault_family>(i) == fault_family::restart;
    if (random.below(8) < (is_usual ? 7U : 4U)) drawn_families_ |= 1U << i;
  }
  drawn_families_ &= *allowed;
  families_ = drawn_families_ & of.options.families;
}

void drawn_faults::begin() {
  draw_rates();
  draw_clocks();
  draw_events();
}

void drawn_faults::draw_rates() {
  detail::random random = streams_.fork("rates");
  const auto draw_rate = [&](fault_family family, std::uint32_t& rate, std::uint32_t most, const char* what) {
    const std::uint64_t bound = random.chance(1, 2) ? most : most / 10;
    const auto drawn = static_cast<std::uint32_t>(random.between(1, bound));
    if (!has(family)) return;
    rate = std::max(rate, drawn);
    report(std::to_string(rate) + " in 1000 " + what);
  };
  draw_rate(fault_family::loss, links_.loss, 300, "datagrams are lost");
  draw_rate(fault_family::duplication, links_.duplication, 200, "datagrams arrive twice");
  draw_rate(fault_family::reorder, links_.reorder, 300, "datagrams arrive late");
  draw_rate(fault_family::corruption, links_.corruption, 100, "datagrams have a flipped bit");
  draw_rate(fault_family::garbage, links_.garbage, 100, "datagrams come with garbage");
  draw_rate(fault_family::reset, links_.stream_reset, 30, "frames break their stream");
  disk_faults disks = plan_.disks;
  draw_rate(fault_family::disk, disks.sync_failure, 50, "syncs fail");
  draw_rate(fault_family::disk, disks.short_write, 50, "disk writes are cut short");
  const duration late = time_below(random, plan_.length_max);
  if (random.chance(1, 2) && has(fault_family::reorder)) links_.reorder_delay = late;
  const std::uint64_t bandwidth = std::uint64_t{10} << random.below(8);
  if (has(fault_family::congestion)) {
    links_.stream_bytes_per_ms = bandwidth;
    report("streams carry " + std::to_string(bandwidth) + " bytes per ms");
  }
  world_.set_faults(links_);
  world_.set_disk_faults(disks);
}

void drawn_faults::draw_clocks() {
  detail::random random = streams_.fork("clocks");
  const auto most = static_cast<std::int32_t>(plan_.drift_ppm_max);
  if (!has(fault_family::clock) || most == 0) return;
  for (host each = 0; each < world_.hosts(); ++each)
    world_.set_clock_drift(each, most * (static_cast<std::int32_t>(random.below(3)) - 1));
  report("clocks drift by up to " + std::to_string(most) + " ppm");
}

void drawn_faults::draw_events() {
  std::vector<fault_family> kinds;
  for (const fault_family each : timed_families) {
    if ((drawn_families_ >> static_cast<unsigned>(each) & 1U) != 0) kinds.push_back(each);
  }
  if (kinds.empty()) return;
  detail::random random = streams_.fork("events");
  const auto turns = std::min(static_cast<std::uint64_t>(length_ / plan_.length_max), fault_events_max);
  const std::uint64_t count = random.between(1, std::min(4 + 6 * turns, fault_events_max));
  const std::size_t hosts = world_.hosts();
  for (std::uint64_t i = 0; i < count; ++i) {
    const duration at = time_below(random, length_);
    fault next{kinds[random.below(kinds.size())], 0, 0, {}, 0};
    next.where = random.below(hosts);
    next.other = (next.where + 1 + random.below(hosts - 1)) % hosts;
    const duration bound = random.chance(1, 2) ? plan_.length_max : plan_.length_max / 16;
    next.length = time_below(random, bound) + std::chrono::microseconds{1};
    next.draw = random.next();
    if (trial_.takes_choice(at) && has(next.family)) after(at, [this, next] { strike(next); });
  }
}

void drawn_faults::strike(const fault& what) {
  const std::string name = name_of_host(what.where);
  const std::string link = "the link from " + name + " to " + name_of_host(what.other);
  switch (what.family) {
    case fault_family::partition: return partition(what);
    case fault_family::crash: return crash(what);
    case fault_family::slow_link: {
      link_faults slow = links_;
      slow.delay_mean += what.length / 16;
      report("all links are slow", what.length);
      world_.set_faults(slow);
      return after(what.length, [this] { world_.set_faults(links_); });
    }
    case fault_family::clog:
      report(link + " holds its messages back", what.length);
      world_.hold(what.where, what.other);
      return after(what.length, [this, what] { world_.release(what.where, what.other); });
    case fault_family::one_way:
      report(link + " is cut", what.length);
      world_.cut(what.where, what.other);
      return after(what.length, [this, what] { world_.uncut(what.where, what.other); });
    case fault_family::pause:
      report(name + " pauses", what.length);
      world_.pause(what.where);
      return after(what.length, [this, what] { world_.resume(what.where); });
    case fault_family::clock:
      report(name + " is suspended", what.length);
      return world_.suspend(what.where, std::min(what.length, ends_at_ - world_.now()));
    default:
      report(name + " has no file descriptors", what.length);
      world_.exhaust_descriptors(what.where);
      return after(what.length, [this, what] { world_.free_descriptors(what.where); });
  }
}

/// Isolates one host, or several. In a quarter of the cases, one other host reaches both sides.
void drawn_faults::partition(const fault& what) {
  detail::random random{what.draw};
  const bool is_alone = random.chance(1, 2);
  const auto bridge = random.chance(1, 4) ? std::optional{what.other} : std::nullopt;
  std::vector<host> side;
  std::vector<host> rest;
  std::string names;
  for (host each = 0; each < world_.hosts(); ++each) {
    const bool is_inside = each == what.where || (!is_alone && each != what.other && random.chance(1, 2));
    (is_inside ? side : rest).push_back(each);
    if (is_inside) names += ' ' + name_of_host(each);
  }
  report("a partition cuts off" + names + (bridge ? ", except from " + name_of_host(*bridge) : ""), what.length);
  world_.partition(side, bridge);
  after(what.length, [this, side, rest] {
    for (const host inside : side) {
      for (const host outside : rest) {
        world_.uncut(inside, outside);
        world_.uncut(outside, inside);
      }
    }
  });
}

void drawn_faults::crash(const fault& what) {
  if (!trial_.restarts.contains(what.where) || !world_.is_up(what.where)) return;
  detail::random random{what.draw};
  const bool loses_power = random.chance(1, 3);
  const auto crashed = [self = shared_from_this(), what, loses_power] {
    self->doomed_.erase(what.where);
    self->down_.insert(what.where);
    if (self->is_over_) return self->restart(what.where);
    const bool returns = self->has(fault_family::restart);
    self->report(name_of_host(what.where) + (loses_power ? " loses power" : " crashes") +
                     (returns ? " and is down" : " and stays down"),
                 returns ? what.length : duration{});
    if (returns) self->after(what.length, [faults = self.get(), what] { faults->restart(what.where); });
  };
  if (random.chance(1, 2)) {
    loses_power ? world_.power_off(what.where) : world_.crash(what.where);
    return crashed();
  }
  const std::uint64_t inputs = random.below(8);
  doomed_.insert(what.where);
  world_.crash_at_event(what.where, {inputs, random.below(4), loses_power}, crashed);
}

void drawn_faults::restart(host which) {
  if (down_.erase(which) != 0 && !world_.is_up(which)) trial_.restarts.at(which)();
}

void drawn_faults::end() {
  is_over_ = true;
  for (const host each : doomed_) {
    if (world_.is_up(each)) world_.crash_at_event(each, {.inputs = std::numeric_limits<std::uint64_t>::max()});
  }
  world_.set_faults(plan_.links);
  world_.set_disk_faults(plan_.disks);
  world_.heal();
  for (host each = 0; each < world_.hosts(); ++each) {
    world_.resume(each);
    world_.free_descriptors(each);
    restart(each);
  }
}

void drawn_faults::report(const std::string& what, duration length) {
  const auto rounded = std::chrono::ceil<std::chrono::milliseconds>(length);
  trial_.faults.push_back(trial_.stamped(what + (length == duration{} ? "" : " for " + time_text(rounded))));
}

void drawn_faults::after(duration length, std::function<void()> what) {
  world_.schedule(world_.now() + length, [self = shared_from_this(), what = std::move(what)] {
    if (!self->is_over_) what();
  });
}

}  // namespace artillery::sim::running
