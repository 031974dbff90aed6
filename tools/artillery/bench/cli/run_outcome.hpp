#pragma once

#include <string>
#include <vector>

#include "bench/client.hpp"
#include "bench/figures.hpp"

namespace tool::bench {

/// All that a run has found.
struct run_outcome {
  system_description system;  ///< after the objects were loaded
  figures loading;
  std::vector<figures> measurements{};  ///< one for each rate that was begun
  std::string ended_early{};            ///< the reason; empty if the run is complete
};

}  // namespace tool::bench
