#pragma once

#include <optional>
#include <string>
#include <vector>

#include "bench/client.hpp"
#include "bench/figures.hpp"
#include "results/run.hpp"

namespace tool::bench {

/// All that a run has found.
struct run_outcome {
  system_description system;  ///< at the start
  figures loading;
  std::vector<figures> measurements{};           ///< one for each rate that was begun
  std::string ended_early{};                     ///< the reason; empty if the run is complete
  std::string prefix{};                          ///< of the run's keys
  std::optional<results::time_span> measured{};  ///< from the start of the first measurement to the end of the last
};

}  // namespace tool::bench
