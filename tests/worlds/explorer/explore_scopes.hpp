#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "worlds/explorer/explore_report.hpp"

namespace artillery::sim {

/// A set-up with its limits, ready to be explored.
struct explore_scope {
  std::string name;
  std::string description;  ///< its size, its possible faults, and the bound, if there is one
  bool quick = false;       ///< takes only seconds: part of the tests
  /// A `states_max` of 0 means as many as the scope needs.
  std::function<explore_report(std::uint64_t states_max)> run;
};

/// All scopes, the quick ones first.
[[nodiscard]] std::vector<explore_scope> explore_scopes();

}  // namespace artillery::sim
