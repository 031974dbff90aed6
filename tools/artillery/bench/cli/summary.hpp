#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "bench/cli/run_outcome.hpp"
#include "bench/options.hpp"

namespace tool::bench {

/// Returns the result of a run, as docs/reference/bench.md describes it.
[[nodiscard]] nlohmann::json summary_of(const bench_options& wanted, const run_outcome& outcome);
/// Writes such a result for people.
[[nodiscard]] std::string summary_text(const nlohmann::json& summary);

}  // namespace tool::bench
