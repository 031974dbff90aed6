#include "artillery/sim/trial.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "sim/runner/drawn_faults.hpp"
#include "sim/runner/trial_state.hpp"

namespace artillery::sim {

world& trial::world() noexcept {
  return state_.world;
}

std::uint64_t trial::seed() const noexcept {
  return state_.seed;
}

std::uint64_t trial::draw(std::string_view name, std::uint64_t low, std::uint64_t high) const {
  if (low > high) throw std::logic_error{"cannot draw '" + std::string{name} + "': low is above high"};
  detail::random random = detail::random{state_.seed}.fork("draws").fork(name);
  return high - low + 1 == 0 ? random.next() : random.between(low, high);
}

std::size_t trial::nodes(std::size_t low, std::size_t high) {
  const auto drawn = static_cast<std::size_t>(draw("nodes", low, high));
  state_.nodes = std::clamp(state_.options.nodes.value_or(drawn), low, high);
  return *state_.nodes;
}

void trial::schedule_operations(std::uint32_t count, duration length,
                                std::function<void(std::uint64_t, std::uint64_t)> perform) {
  if (length < duration{0}) throw std::logic_error{"the length of schedule_operations is negative"};
  detail::random random = state_.next_stream("operations");
  std::vector<duration> times(count);
  for (duration& each : times) each = sim::running::time_below(random, length);
  std::sort(times.begin(), times.end());
  const auto shared = std::make_shared<decltype(perform)>(std::move(perform));
  for (std::uint32_t number = 0; number < count; ++number) {
    const std::uint64_t bits = random.next();
    if (!state_.takes_choice(times[number]) || number >= state_.options.operations.value_or(count)) continue;
    world().schedule(world().now() + times[number], [this, shared, number, bits] {
      ++state_.operations;
      (*shared)(number, bits);
    });
  }
}

host trial::add(const endpoint& at, program_maker make) {
  const host added = world().hosts();
  auto next = [make = std::move(make), seeds = state_.next_stream("programs")]() mutable {
    auto made = make(seeds.next());
    if (made == nullptr) throw std::logic_error{"the function given to trial::add returns no program"};
    return made;
  };
  world().add(at, next());
  allow_crashes(added, [this, added, next]() mutable { world().restart(added, next()); });
  return added;
}

void trial::allow_crashes(host which, std::function<void()> restart) {
  static_cast<void>(program_on(which));
  state_.restarts[which] = std::move(restart);
}

program* trial::program_on(host which) {
  if (which >= world().hosts()) throw std::logic_error{"there is no host " + std::to_string(which)};
  return world().running(which);
}

void trial::refuse_type() {
  throw std::logic_error{"the program on the host has another type than the one given to trial::running or call"};
}

void trial::run_with_faults(duration length, const fault_plan& plan) {
  const auto faults = std::make_shared<sim::running::drawn_faults>(state_, plan, length);
  faults->begin();
  run_for(std::min(length, state_.options.time.value_or(length)));
  faults->end();
}

void trial::run_for(duration length) {
  static_cast<void>(run_until([] { return false; }, length));
}

bool trial::run_until(const std::function<bool()>& done, duration deadline) {
  if (deadline < duration{0} || deadline > time_point::max() - world().now())
    throw std::logic_error{"the time for which the world runs is negative or too long"};
  const auto checked = [&] {
    if (world().counters().events > state_.events_max)
      fail("too many events: look for messages that multiply, or raise runner_options::events_max");
    for (std::size_t i = 0; i < state_.invariants.size(); ++i) state_.invariants[i]();
    return done();
  };
  return world().run_until(checked, deadline);
}

void trial::always(std::function<void()> invariant) {
  state_.invariants.push_back(std::move(invariant));
}

void trial::fail(std::string_view what) {
  if (!state_.violation) state_.violation = state_.stamped(std::string{what});
  throw std::runtime_error{std::string{what}};
}

void trial::count(std::string_view name, std::uint64_t amount) {
  state_.counters[std::string{name}] += amount;
}

}  // namespace artillery::sim
