#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "sim/protocols/plain_authority.hpp"
#include "worlds/authority/voted_authority.hpp"
#include "worlds/chain/chain_swarm.hpp"
#include "worlds/views/view_forcing.hpp"

namespace artillery::sim {

/// A fault that requires another view, or seems to.
struct view_fault {
  enum class kind : std::uint8_t {
    none,  ///< left out
    crash_replica,
    crash_replica_midway,
    power_off_replica,
    pause_replica,       ///< for longer than its lease; then it continues
    isolate_replica,     ///< from all others, for a while
    cut_from_authority,  ///< for a while
    strand_head,  ///< from its successor and the authority, but not from its clients: the writes that it accepts are
                  ///< lost
    mute_tail,    ///< its predecessor receives nothing from the tail for a while; others may still read there
    fail_while_joining,  ///< see view_plots
    silence_authority,
    strand_frozen_tail,
    say_failed,    ///< a replica is notified that another one has failed, true or false
    ask_change,    ///< an operator requests another view
    power_cut,     ///< all replicas crash at once, and return one by one
    fail_over,     ///< the replica at place `draw` of a complete chain crashes
    evict_replica  ///< it is cut off, and the others drop it while it still has a lease
  };
  static constexpr std::array<std::string_view, 17> kind_names{
      "(left out)",
      "crash a replica",
      "crash a replica during an input",
      "power off a replica",
      "pause a replica",
      "isolate a replica",
      "cut a replica off from the authority",
      "cut the head off from its successor and the authority",
      "drop what the tail sends to its predecessor",
      "isolate a replica while another one joins",
      "cut all replicas off from the authority",
      "hide the outcome of the tail's proposal while commits are suspended",
      "report a replica as failed",
      "request another view",
      "power failure of all replicas",
      "crash a replica of the complete chain",
      "cut a replica off, and report it as failed at once"};

  duration at{};
  kind what = kind::none;
  duration length{};
  std::uint64_t draw = 0;
};

/// Parameters of one seed's run with view changes: those of a chain's run, and some more.
struct view_swarm {
  chain_swarm chain;
  std::size_t spares = 1;  ///< hosts that are in no view at first
  duration lease{};
  replication::lease_mode leases = replication::lease_mode::timed;
  authority_manners authority;
  std::optional<voted_manners> voted;  ///< the real authority, used instead
  std::optional<forcing_manners>
      forcing;  ///< if set, a new chain is forced after the faults, before anything is healed; only in runs with voters
  std::vector<view_fault> faults;
  std::optional<std::uint64_t> stays_down;  ///< a draw: selects the host that stays down after healing
  std::optional<duration> sync_takes_max;   ///< if set, replicas have disks, and restart with their contents
  bool same_names = false;                  ///< a host starts all its processes with the same incarnation
  bool has_full_disks = false;

  [[nodiscard]] std::size_t hosts() const noexcept { return chain.replicas + spares; }
};

/// Returns the address of a host's replica. Spares are included.
[[nodiscard]] endpoint host_endpoint(std::size_t index);
/// Returns the first view of the chain.
[[nodiscard]] replication::view genesis_of(const view_swarm& s);

/// Draws everything from the seed, and then removes what the options exclude.
[[nodiscard]] view_swarm draw_view_swarm(std::uint64_t seed, const run_options& options);

}  // namespace artillery::sim
