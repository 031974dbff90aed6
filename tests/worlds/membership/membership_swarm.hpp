#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "artillery/sim.hpp"
#include "base/random.hpp"
#include "membership/core.hpp"
#include "sim/run_options.hpp"

namespace artillery::sim {

/// What can be done to a cluster: faults, then actions of its users.
enum class membership_act : std::uint8_t {
  crash,
  power_off,
  crash_midway,  ///< during one of the next inputs, after some of its effects
  restart,
  pause,
  suspend,  ///< the machine is suspended
  partition,
  bridge,  ///< a partition, but one host is connected to both sides
  one_way,
  clog,   ///< one direction between two hosts holds everything back for a while
  forge,  ///< forged datagrams
  leave,
  change_tags,
  broadcast,
  chatter,  ///< very many broadcasts in a short time
  send,     ///< a message to one member
  query,    ///< a question to all
  exhaust   ///< a process has no file descriptors for a while
};

[[nodiscard]] std::string_view to_string(membership_act act) noexcept;

/// One action on a cluster, drawn with all its values. So a run without it is otherwise the same.
struct membership_choice {
  std::uint64_t number = 0;  ///< its number in `run_options::without`
  membership_act act{};
  duration at{};  ///< since the end of the start phase
  host which = 0;
  host other = 0;
  duration length{};
  std::uint64_t value = 0;
};

/// Everything that a seed draws: the families of faults and their strengths, all sizes, and the actions with their
/// times. What the options exclude is drawn and then dropped.
struct membership_swarm {
  std::uint32_t families = 0;
  std::size_t nodes = 3;
  link_faults links;
  stream_limits streams;
  std::vector<std::int32_t> clock_drift;  ///< of each node, in millionths; empty: none drifts
  membership::config settings;
  bool is_ipv6 = false;
  bool staggered = false;     ///< nodes start at different times
  bool seedless = false;      ///< seeds are tried again so rarely that splits must heal without them
  bool stays_broken = false;  ///< some faults remain at the end
  duration length{};
  std::vector<membership_choice> plan;
  std::uint64_t choices = 0;  ///< number of choices that were drawn

  [[nodiscard]] bool has(fault_family family) const noexcept {
    return (families >> static_cast<unsigned>(family) & 1U) != 0;
  }
  /// True if no fault can make a healthy node suspect another.
  [[nodiscard]] bool faultless() const noexcept;
  /// True if the network loses no more than retries, helpers and refutations can compensate.
  [[nodiscard]] bool mild_network() const noexcept;
  /// True if the network loses no datagram, and delays none for long.
  [[nodiscard]] bool lossless_network() const noexcept;
};

[[nodiscard]] membership_swarm draw_membership_swarm(const detail::random& random, const run_options& options);

}  // namespace artillery::sim
