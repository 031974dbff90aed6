#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "artillery/clock.hpp"
#include "results/run.hpp"

/// The groups of the benchmark of shared state; README.md describes them. Each appends its rows, and throws if its
/// cluster does not work.
namespace peers {

struct process_site {
  std::string directory;  ///< for the logs of the processes
  int interrupt = -1;     ///< see `demo::interrupts`
};

struct process_plan {
  std::size_t members = 32;
  std::size_t changes = 64;
  bool with_memberlist = false;
};

void measure_processes(const process_plan& plan, const process_site& site, results::run& run);
void measure_probes(const process_site& site, results::run& run);
void measure_simulated(std::vector<std::size_t> sizes, std::size_t writers, results::run& run);
void measure_owners(std::size_t keys, results::run& run);

/// Returns a row of artillery, for a measure whose lower values are better.
[[nodiscard]] inline results::row own_row(std::string measure, std::string unit, double value,
                                          std::optional<double> at_most = {}) {
  results::row made{"Shared state", std::move(measure), "artillery", value, std::move(unit), results::lower};
  if (at_most) made.targets = {{.at_most = at_most}};
  return made;
}

[[nodiscard]] inline double in_ms(artillery::duration length) {
  return std::chrono::duration<double, std::milli>{length}.count();
}

}  // namespace peers
