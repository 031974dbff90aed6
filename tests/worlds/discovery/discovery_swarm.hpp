#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "artillery/sim.hpp"
#include "base/random.hpp"
#include "sim/run_options.hpp"

namespace artillery::sim {

/// One action of a user, or one fault, in a run.
struct discovery_choice {
  enum class kind : std::uint8_t {
    announce,
    change,
    withdraw,
    seek,
    seek_often,  ///< many seeks at once: more than any host answers to one source
    crash,
    restart,
    pause,
    resume,
    partition,
    bridge,  ///< a partition with one host that can reach both sides
    one_way,
    heal,
    suspend,     ///< a machine is suspended
    step_clock,  ///< a wall clock is set
    clog         ///< a link holds all messages back for a while
  };

  std::uint64_t number = 0;  ///< for `run_options::without`
  duration at{};
  kind what = kind::announce;
  std::uint64_t host = 0;  ///< modulo the number of hosts
  std::uint64_t draw = 0;  ///< determines the rest of the choice
  bool left_out = false;   ///< because of the run's options
};

[[nodiscard]] std::string_view to_string(discovery_choice::kind what) noexcept;

/// Parameters of one seed's run: which families of faults occur, how strong they are, and everything that happens.
struct discovery_swarm {
  std::size_t hosts = 2;
  std::uint32_t families = 0;  ///< one bit for each `fault_family`
  duration interval{};         ///< between announcements
  duration fault_phase{};
  link_faults faults;
  std::vector<std::int32_t> clock_drift;  ///< of each host, in millionths; empty: none drifts
  /// Some hosts have both address families. These have one.
  enum class families_mix : std::uint8_t { only_v4, some_v4, some_v6 };
  families_mix mix = families_mix::only_v4;
  std::uint64_t lacks_a_family = 0;  ///< one bit for each host, unless all have only IPv4
  bool has_other_realm = false;      ///< a host of another cluster is on the link
  bool has_off_link = false;         ///< a host outside the link sends to it, which only a router can let through
  std::vector<discovery_choice> choices;

  [[nodiscard]] bool has(fault_family family) const noexcept {
    return (families >> static_cast<unsigned>(family) & 1U) != 0;
  }
  /// Whether nothing goes wrong. Then the invariants of a quiet link are checked, too.
  [[nodiscard]] bool quiet() const noexcept { return families == 0; }
  /// Returns the longest time that the network may hold a datagram.
  [[nodiscard]] duration transit_max() const noexcept;
};

/// Draws everything, and then removes what `options` exclude.
[[nodiscard]] discovery_swarm draw_discovery(detail::random random, const run_options& options);

}  // namespace artillery::sim
