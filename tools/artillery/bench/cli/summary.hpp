#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "bench/cli/run_outcome.hpp"
#include "bench/options.hpp"

namespace tool::bench {

/// Returns the result of a run. docs/internals/result-format.md describes its measurements. The other fields are:
/// - `system`: the `name`, `version` and `guarantees` of the measured system.
/// - `options`, `description` and `notes`: the load. `command` repeats it, except for the agent and the cluster key.
/// - `prefix`: the start of the run's keys. `loading_s`: the time to load them.
/// - `ended_early`: the reason, or null.
/// - `absent`: reads and scans that found no key. They fail, unless `--consistency` or `--allow-eviction` permits that.
/// - `load_processor_percent`: the highest CPU use of the load generator, in percent of one CPU.
/// - `encrypted`, `version` and `machine` of the command, and the `time` at which the run ended.
[[nodiscard]] nlohmann::json summary_of(const bench_options& wanted, const run_outcome& outcome);
/// Writes such a result for people.
[[nodiscard]] std::string summary_text(const nlohmann::json& summary);

}  // namespace tool::bench
