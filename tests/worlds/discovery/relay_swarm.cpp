#include <algorithm>
#include <array>

#include "worlds/discovery/relay_world.hpp"

namespace artillery::sim {
namespace {

using relay_kind = relay_choice::kind;

constexpr std::array relay_families{fault_family::loss, fault_family::duplication, fault_family::reorder,
                                    fault_family::crash, fault_family::garbage};

constexpr std::uint32_t relay_bit(fault_family family) noexcept {
  return 1U << static_cast<unsigned>(family);
}

std::uint32_t family_of(relay_kind what) noexcept {
  if (what == relay_kind::crash || what == relay_kind::restart) return relay_bit(fault_family::crash);
  return what == relay_kind::flood ? relay_bit(fault_family::garbage) : 0;
}

/// Neighbouring links have one or two relays, or two at the ends of a configured link. A circle also joins the last
/// link to the first.
void draw_links(relay_swarm& s, detail::random random) {
  const auto links = static_cast<discovery_network::link>(random.between(2, 4));
  const bool is_circle = links > 2 && random.chance(1, 3);
  auto remote = random.fork("configured links");
  auto next_remote = discovery_network::first_remote;
  for (discovery_network::link on = 0; on < links; ++on) {
    const std::uint64_t plain = random.between(1, 2);
    for (std::uint64_t i = 0; i < plain; ++i) s.hosts.push_back({on});
  }
  for (discovery_network::link on = 0; on + (is_circle ? 0 : 1) < links; ++on) {
    const std::uint64_t relays = random.between(1, 2);
    const auto next = static_cast<discovery_network::link>((on + 1) % links);
    for (std::uint64_t i = 0; i < relays; ++i) {
      if (!remote.chance(1, 4)) {
        s.hosts.push_back({on, next});
        continue;
      }
      s.hosts.push_back({on, next_remote});
      s.hosts.push_back({next, next_remote++});
    }
  }
}

void draw_stacks(relay_swarm& s, detail::random random) {
  s.has_v6 = random.chance(1, 2);
  for (const auto& links : s.hosts) s.lacks_v4.push_back(s.has_v6 && links.size() == 1 && random.chance(1, 4));
}

void draw_relay_choices(relay_swarm& s, detail::random random) {
  constexpr std::array kinds{relay_kind::announce, relay_kind::announce, relay_kind::announce, relay_kind::change,
                             relay_kind::withdraw, relay_kind::seek,     relay_kind::seek,     relay_kind::seek,
                             relay_kind::crash,    relay_kind::restart,  relay_kind::flood};
  const std::uint64_t count = random.between(10, 60);
  for (std::uint64_t i = 0; i < count; ++i) {
    relay_choice c;
    c.number = i;
    c.at = s.fault_phase / static_cast<std::int64_t>(count) * static_cast<std::int64_t>(i);
    c.what = kinds[static_cast<std::size_t>(random.below(kinds.size()))];
    c.host = random.next() >> 8U;
    c.draw = random.next();
    s.choices.push_back(c);
  }
}

}  // namespace

std::string_view to_string(relay_choice::kind what) noexcept {
  switch (what) {
    case relay_kind::announce: return "announce a service";
    case relay_kind::change: return "change a service";
    case relay_kind::withdraw: return "withdraw a service";
    case relay_kind::seek: return "seek a service";
    case relay_kind::crash: return "crash";
    case relay_kind::restart: return "restart";
    case relay_kind::flood: return "send too many questions";
  }
  return "?";
}

duration relay_swarm::transit_max() const noexcept {
  // Each relay delays a frame by up to 20 ms. A duplicate arrives up to a minute after the original.
  duration most = std::chrono::milliseconds{200};
  if (faults.duplication != 0) most += std::chrono::seconds{61} * discovery::hop_limit_max;
  if (faults.reorder != 0) most += faults.reorder_delay * discovery::hop_limit_max;
  return most;
}

relay_swarm draw_relays(detail::random random, const run_options& options) {
  constexpr std::array<int, 3> intervals{2, 5, 12};
  relay_swarm s;
  auto sizes = random.fork("sizes");
  s.interval = std::chrono::seconds{intervals[static_cast<std::size_t>(sizes.below(intervals.size()))]};
  s.fault_phase = options.time.value_or(std::chrono::seconds{sizes.between(10, 30)});
  draw_links(s, random.fork("links"));
  draw_stacks(s, random.fork("IP versions"));
  auto faults = random.fork("faults");
  const bool none = faults.chance(1, 8);
  for (const fault_family family : relay_families)
    if (faults.chance(1, 2) && !none) s.families |= relay_bit(family);
  s.faults.loss = static_cast<std::uint32_t>(faults.between(10, 300));
  s.faults.duplication = static_cast<std::uint32_t>(faults.between(10, 300));
  s.faults.reorder = static_cast<std::uint32_t>(faults.between(10, 500));
  s.faults.reorder_delay = std::chrono::milliseconds{faults.between(1, 1000)};
  draw_relay_choices(s, random.fork("choices"));

  s.families &= options.families;
  if ((s.families & relay_bit(fault_family::loss)) == 0) s.faults.loss = 0;
  if ((s.families & relay_bit(fault_family::duplication)) == 0) s.faults.duplication = 0;
  if ((s.families & relay_bit(fault_family::reorder)) == 0) s.faults.reorder = 0;
  std::vector<std::uint32_t> operations(s.hosts.size());
  for (relay_choice& c : s.choices) {
    const std::uint32_t family = family_of(c.what);
    c.left_out = std::binary_search(options.without.begin(), options.without.end(), c.number);
    if (family != 0 && (family & s.families) == 0) c.left_out = true;
    if (family == 0 && options.operations && ++operations[c.host % s.hosts.size()] > *options.operations)
      c.left_out = true;
  }
  return s;
}

}  // namespace artillery::sim
