#pragma once

#include <functional>
#include <string>
#include <vector>

#include "trial.hpp"

namespace peers::storage {

/// A measurement that starts its own servers, so that it gives the same result alone. It throws if it fails.
struct named_trial {
  std::string name;
  std::function<void(trial_context&)> run;
  bool is_default = true;  ///< otherwise it runs only if `--only` names it
};

/// Parses the command line, runs the selected trials, and prints their rows. Returns the exit code.
[[nodiscard]] int run_benchmark(const std::string& name, const std::vector<named_trial>& trials, int count,
                                char** words);

}  // namespace peers::storage
