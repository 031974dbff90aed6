#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "artillery/clock.hpp"
#include "bench_row.hpp"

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

void measure_processes(const process_plan& plan, const process_site& site, std::vector<bench::row>& rows);
void measure_probes(const process_site& site, std::vector<bench::row>& rows);
void measure_simulated(std::vector<std::size_t> sizes, std::size_t writers, std::vector<bench::row>& rows);
void measure_owners(std::size_t keys, std::vector<bench::row>& rows);

/// Returns a row without a peer.
[[nodiscard]] inline bench::row own_row(std::string measure, std::string unit, double ours,
                                        std::optional<double> target = {}) {
  return {std::move(measure), std::move(unit), ours, {}, target, {}};
}

[[nodiscard]] inline double in_ms(artillery::duration length) {
  return std::chrono::duration<double, std::milli>{length}.count();
}

}  // namespace peers
