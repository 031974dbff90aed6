#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "artillery/membership/types.hpp"
#include "artillery/sim.hpp"
#include "sim/run_options.hpp"

namespace artillery::sim {

enum class map_act : std::uint8_t {
  write,
  burst,    ///< many writes, faster than the rounds of gossip
  leave,    ///< right after a write; the member returns later
  forget,   ///< all members that are gone
  crash,    ///< right after a write; the member returns later
  restart,  ///< at once, and followed by writes
  pause,
  split,
  one_way,
  restart_loop  ///< several short lives, each with a new id and a write
};

/// One action, drawn with all its values. So a run without it is otherwise the same.
struct map_choice {
  std::uint64_t number = 0;  ///< for `run_options::without`
  duration at{};
  map_act act{};
  host which = 0;
  duration length{};
  std::uint64_t draw = 0;         ///< determines the rest
  std::optional<duration> ttl{};  ///< of its writes
};

/// All that a seed of `maps` draws.
struct map_swarm {
  std::uint32_t families = 0;  ///< one bit for each `fault_family`
  std::vector<membership::config> members;
  link_faults links;
  duration save_delay_max{};
  std::uint32_t save_errors = 0;  ///< of 1,000
  bool rolls_back = false;        ///< members may start with an older file
  bool limits_memory = false;
  bool expires = false;                 ///< some writes have a ttl
  bool narrows = false;                 ///< a large value crosses narrow links after the faults
  std::optional<host> earlier_release;  ///< this member has version 3
  duration length{};
  std::vector<map_choice> plan;
  std::uint64_t choices = 0;  ///< including those that the options leave out

  [[nodiscard]] bool has(fault_family family) const noexcept {
    return (families >> static_cast<unsigned>(family) & 1U) != 0;
  }
};

[[nodiscard]] map_swarm map_swarm_of(std::uint64_t seed, const run_options& options);

}  // namespace artillery::sim
