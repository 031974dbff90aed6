#pragma once

#include <sys/utsname.h>

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdlib>
#include <fstream>
#include <nlohmann/json.hpp>
#include <string>
#include <thread>
#include <vector>

#include "support/percentile.hpp"

/// What a reader needs besides a figure, in order to judge it and to repeat it. Every JSON row has these facts.
namespace bench {

/// Returns the number of samples and their percentiles, by nearest rank. A median alone hides results of two kinds.
[[nodiscard]] inline nlohmann::json distribution_of(const std::vector<double>& samples) {
  nlohmann::json made{{"count", samples.size()}};
  if (samples.empty()) return made;
  made["min"] = std::ranges::min(samples);
  for (const int percent : {10, 25, 50, 75, 90, 99})
    made["p" + std::to_string(percent)] = support::percentile(samples, percent / 100.0);
  made["max"] = std::ranges::max(samples);
  return made;
}

[[nodiscard]] inline nlohmann::json machine() {
  utsname system{};
  ::uname(&system);
  std::string model = "unknown";
  std::ifstream processors{"/proc/cpuinfo"};
  for (std::string line; std::getline(processors, line);) {
    if (line.starts_with("model name")) model = line.substr(std::min(line.find(':') + 2, line.size()));
  }
  return {{"processor", model},
          {"processors", std::thread::hardware_concurrency()},
          {"architecture", std::string{system.machine}},
          {"kernel", std::string{system.release}},
          {"compiler", __VERSION__}};
}

/// Returns the commit that `./dev bench` has built, with "-dirty" if files differ from it.
[[nodiscard]] inline std::string commit() {
  const char* const given = std::getenv("ARTILLERY_COMMIT");  // NOLINT(concurrency-mt-unsafe): nobody sets variables
  return given == nullptr || *given == '\0' ? "unknown" : given;
}

/// Adds the machine and the commit to a row.
inline void add_run_facts(nlohmann::json& row) {
  static const nlohmann::json here = machine();
  row["machine"] = here;
  row["commit"] = commit();
}

}  // namespace bench
