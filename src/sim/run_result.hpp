#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace artillery::sim {

/// A violation whose cause is a known fault of the product. It does not fail its run.
struct expected_violation {
  std::string fault;  ///< its name in the list of expected failures
  std::string text;   ///< like a line of `run_result::violations`
};

/// Result of one seed of a simulation.
struct run_result {
  std::uint64_t trace_hash = 0;
  std::vector<std::string> violations;  ///< one line each, with the time and the hosts; empty: no violation
  std::vector<std::pair<std::string, std::uint64_t>>
      counters;               ///< what happened how often: the same names in the same order for every seed
  std::uint64_t choices = 0;  ///< number of faults and operations that `run_options::without` can leave out
  std::vector<expected_violation> expected = {};
  std::vector<std::pair<std::string, bool>> limits = {};  ///< the knobs, and whether the run has reached each
};

}  // namespace artillery::sim
