#include "worlds/membership/mass_failure.hpp"

#include <algorithm>
#include <map>
#include <string>

namespace artillery::sim {

using namespace std::chrono_literals;

std::size_t mass_failure::run() {
  if (is_broken() || !random_.chance(1, 3)) return 0;
  world_.run_for(1min);  // suspicions from earlier faults end
  const std::size_t members = world_.members().size();
  if (members < 3) return 0;
  isolate_one(membership::random_offset(random_.chance(1, 2) ? 8s : 40s, random_));
  if (is_broken()) return 0;
  const std::size_t survivors_max = random_.chance(1, 2) ? std::min<std::size_t>(3, members - 2) : members - 2;
  const auto survivors = static_cast<std::size_t>(random_.between(1, survivors_max));
  const duration spread = random_.chance(1, 3) ? 20s : 0s;
  const auto with = static_cast<obstacle>(random_.below(3));
  const membership::config& c = world_.settings();
  const bool has_detours = c.indirect_probes > 0 && c.streams_max >= members;
  end_all_but(survivors, spread, has_detours ? with : obstacle::none);
  return members - survivors;
}

void mass_failure::isolate_one(duration length) {
  std::vector<host> others = world_.members();
  random_.shuffle(others);
  const host away = others.back();
  others.pop_back();
  sim::world& w = world_.world();
  world_.checkers().expect_no_suspicions(false);
  world_.disturb_network(w.now() + length + 1min);
  w.isolate(away);
  world_.run_for(length);
  w.heal();
  world_.checkers().expect_no_failures_among(processes_of(others));
  world_.run_for(1min);
  if (!world_.run_until_converged(world_.stretched(convergence_bound(world_.settings(), world_.size(), length)))) {
    world_.checkers().violate(w.now(), "no convergence after an isolation: " + world_.difference());
  }
  world_.checkers().expect_no_failures_among({});
}

duration mass_failure::end_all_but(std::size_t survivors, duration spread, obstacle with) {
  std::vector<host> rest = world_.members();
  random_.shuffle(rest);
  sim::world& w = world_.world();
  const bool is_silent = random_.chance(1, 2);
  std::map<host, time_point> unreported;
  for (; rest.size() > survivors; rest.pop_back()) {
    const host h = rest.back();
    unreported[h] = w.now() + membership::random_offset(spread + 1ms, random_);
    w.schedule(unreported[h], [&w, h, is_silent] { is_silent ? w.power_off(h) : w.crash(h); });
  }
  obstruct(rest, with);
  world_.checkers().expect_no_suspicions(false);
  world_.checkers().expect_no_failures_among(processes_of(rest));
  duration longest{};
  while (!unreported.empty() && !is_broken()) {
    world_.run_for(250ms);
    for (const auto& [h, ended_at] : unreported) longest = std::max(longest, w.now() - ended_at);
    std::erase_if(unreported, [&](const auto& ended) {
      return std::all_of(rest.begin(), rest.end(), [&](host h) {
        return world_.checkers().reported_failed(world_.process(h), world_.id(ended.first));
      });
    });
    if (longest <= world_.stretched(1min)) continue;
    world_.checkers().violate(w.now(), "after a minute, " + std::to_string(survivors) +
                                           " survivors have not reported " + std::to_string(unreported.size()) +
                                           " members of a mass failure");
  }
  world_.run_for(30s);  // roll calls end
  world_.checkers().expect_no_failures_among({});
  return longest;
}

void mass_failure::obstruct(const std::vector<host>& survivors, obstacle with) {
  if (with == obstacle::none || survivors.size() < 3) return;
  sim::world& w = world_.world();
  world_.disturb_network(w.now() + 2min);
  if (with == obstacle::only_helpers) return w.cut(survivors[0], survivors[1]);
  for (const host other : survivors) w.set_faults(survivors[0], other, {.loss = 1'000});
}

std::map<node_id, std::size_t> mass_failure::processes_of(const std::vector<host>& hosts) const {
  std::map<node_id, std::size_t> found;
  for (const host h : hosts) found[world_.id(h)] = world_.process(h);
  return found;
}

}  // namespace artillery::sim
