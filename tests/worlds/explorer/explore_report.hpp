#pragma once

#include <array>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "worlds/explorer/explore_choice.hpp"

namespace artillery::sim {

/// Limits of an exploration.
struct explore_limits {
  static constexpr std::uint32_t unlimited = std::numeric_limits<std::uint32_t>::max();

  /// Maximum number of states. The default takes up to two GiB for the table, and three while it grows.
  std::uint64_t states_max = 200'000'000;
  /// Maximum number of choices in a row.
  std::uint32_t depth_max = unlimited;
  /// Maximum number of choices in a row that are not the first one that a state offers. The first choices make an
  /// ordinary run without faults. So a limit of n covers all schedules with at most n faults and reorderings.
  std::uint32_t deviations_max = unlimited;
  /// If set, the search for a violation is repeated with a rising number of choices, from one upwards. Otherwise the
  /// first violation found is reported.
  bool shortest = true;
};

/// Result of an exploration.
struct explore_report {
  struct violation {
    std::string what;
    std::vector<std::string> trace;  ///< the choices that lead to it, in words
  };

  std::uint64_t states = 0;       ///< different ones
  std::uint64_t transitions = 0;  ///< choices made
  std::uint64_t ends = 0;         ///< states without further choices
  std::uint32_t depth = 0;        ///< the longest run of choices
  std::array<std::uint64_t, explore_kinds> choices{};
  bool complete = false;  ///< everything that the limits and the set-up's budgets allow was explored
  std::optional<violation> found;
};

}  // namespace artillery::sim
