#pragma once

#include <map>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "bench/options.hpp"

namespace tool::bench {

/// Returns the options of the load by the names of the command line.
[[nodiscard]] nlohmann::json options_report(const bench_options& wanted);
/// Returns a command line that generates the same load, and needs no workload file.
[[nodiscard]] std::string repeating_command(const bench_options& wanted);
/// Returns the settings that must be equal for a fair comparison of two systems.
[[nodiscard]] std::map<std::string, std::string> comparable_settings(const bench_options& wanted);
/// Describes the load in one line.
[[nodiscard]] std::string load_title(const bench_options& wanted);

}  // namespace tool::bench
