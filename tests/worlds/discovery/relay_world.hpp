#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "artillery/sim.hpp"
#include "base/random.hpp"
#include "sim/run_options.hpp"
#include "sim/run_result.hpp"
#include "worlds/discovery/discovery_network.hpp"

namespace artillery::sim {

/// One action of a user, or one fault, in a run with relays.
struct relay_choice {
  enum class kind : std::uint8_t {
    announce,
    change,
    withdraw,
    seek,
    crash,
    restart,
    flood  ///< a host sends far more questions than relays forward
  };

  std::uint64_t number = 0;  ///< for `run_options::without`
  duration at{};
  kind what = kind::announce;
  std::uint64_t host = 0;  ///< modulo the number of hosts
  std::uint64_t draw = 0;  ///< determines the rest of the choice
  bool left_out = false;   ///< because of the run's options
};

[[nodiscard]] std::string_view to_string(relay_choice::kind what) noexcept;

/// Parameters of one seed's run.
struct relay_swarm {
  std::vector<std::vector<discovery_network::link>> hosts;  ///< the links of each; those with several are relays
  bool has_v6 = false;                                      ///< all hosts have IPv6, too …
  std::vector<bool> lacks_v4;                               ///< … and these hosts have only IPv6
  std::uint32_t families = 0;                               ///< one bit for each `fault_family`
  duration interval{};                                      ///< between announcements
  duration fault_phase{};
  link_faults faults;
  std::vector<relay_choice> choices;

  /// Returns the longest time that a frame may take from its sender to a host behind relays.
  [[nodiscard]] duration transit_max() const noexcept;
};

/// Draws everything, and then removes what `options` exclude. The number of hosts stays, since the links need their
/// relays.
[[nodiscard]] relay_swarm draw_relays(detail::random random, const run_options& options);

/// Runs two to four links that relays join: in a line or in a circle, often with two relays side by side, some over a
/// configured link. The links have IPv4, and often also IPv6 and hosts with nothing else. Hosts
/// announce, browse and seek services, while datagrams are lost, and hosts and relays crash. Then all faults end, and
/// every host must see all services. The invariants are those of relay_checks.hpp.
[[nodiscard]] run_result run_relay_seed(std::uint64_t seed, const run_options& options = {});
/// Returns the parameters that the seed determines.
[[nodiscard]] relay_swarm relay_swarm_of(std::uint64_t seed, const run_options& options);

}  // namespace artillery::sim
