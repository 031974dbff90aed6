#pragma once

#include <string>
#include <string_view>

#include "child.hpp"
#include "program_path.hpp"
#include "results/run.hpp"

namespace peers {

/// Records the upstream version of a Debian package in the rows whose system starts with `system`. The version stays
/// unknown if the package is not installed.
inline void record_package_version(results::run& run, std::string_view system, const std::string& package) {
  const std::string program = demo::path_of("dpkg-query");
  if (program.empty()) return;
  demo::child query{{program, "--show", "--showformat=${source:Upstream-Version}\n", package}, "/dev/null"};
  if (query.wait() != 0) return;
  const std::string version = query.take_line().value_or("");
  for (results::row& each : run.rows) {
    if (each.system.starts_with(system)) each.version = version.substr(0, version.find_first_of("~+"));
  }
}

}  // namespace peers
