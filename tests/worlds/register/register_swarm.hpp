#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "artillery/sim.hpp"
#include "base/random.hpp"
#include "replication/register/proposer.hpp"
#include "sim/run_options.hpp"
#include "worlds/register/register_member.hpp"

namespace artillery::sim {

/// A fault at a certain time. Its number is its position in the plan. `draw` determines whom it affects.
struct register_fault {
  enum class kind : std::uint8_t {
    none,  ///< left out
    cut_one_way,
    isolate,
    split,
    bridge,
    heal,
    pause,
    resume,
    suspend,
    crash_voter,         ///< it returns with its disk
    crash_voter_midway,  ///< the same, during one of its next inputs, after some of its effects
    crash_all_voters,    ///< the same for all at once, as in a power failure; each returns soon
    lose_disk,           ///< a voter returns with an empty disk
    crash_member,        ///< it returns under another incarnation
    last_ballot          ///< some voters are asked to promise the last possible ballot
  };

  duration at{};
  kind what = kind::heal;
  std::uint64_t draw = 0;
};

using register_fault_kind = register_fault::kind;

/// Name of the simulated cluster.
inline constexpr const char* register_cluster = "sim";

/// Parameters of one seed's run of the register.
struct register_swarm {
  static constexpr std::size_t members_max = 5;
  static constexpr std::size_t spares_max = 2;

  std::uint32_t families = 0;  ///< one bit for each `fault_family`
  std::size_t voters = 3;
  std::size_t members = 3;
  std::size_t founders = 1;        ///< the first so many members found with the same view
  bool has_other_founder = false;  ///< the last member founds with another view
  bool has_other_voters = false;   ///< and its list has another voter in the place of the first
  std::uint32_t old_voters = 0;    ///< one bit for each voter: it runs the first release
  std::size_t spares = 0;          ///< nodes that can become voters; 0: the voters never change
  std::vector<std::size_t> first;  ///< replicas of the first view, head first
  duration lease{};
  std::uint32_t drift_ppm = 500;
  std::vector<std::int32_t> clock_drift;  ///< of every host: voters, then members
  replication::proposer_config proposer;
  std::vector<member_driving> driving;  ///< of every member
  link_faults faults;
  disk_faults disks;
  duration calm{};  ///< time before the first fault: in most seeds enough to found the register
  duration fault_phase{};
  std::vector<register_fault> fault_events;

  /// Number of voters on all lists together.
  [[nodiscard]] std::size_t voters_in_all() const noexcept { return voters + spares + (has_other_voters ? 1 : 0); }
  [[nodiscard]] bool has(fault_family family) const noexcept {
    return (families >> static_cast<unsigned>(family) & 1U) != 0;
  }
};

[[nodiscard]] std::string_view to_string(register_fault_kind what) noexcept;

/// Draws all parameters from `seed`, and then removes what `options` exclude.
[[nodiscard]] register_swarm register_swarm_of(std::uint64_t seed, const run_options& options);

}  // namespace artillery::sim
