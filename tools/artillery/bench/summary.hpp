#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "bench/figures.hpp"
#include "bench/options.hpp"

namespace tool::bench {

/// Returns the result of a run, as docs/reference/bench.md describes it. `ended_early`: the reason, if the run is
/// incomplete.
[[nodiscard]] nlohmann::json summary_of(const bench_options& wanted, const figures& found,
                                        const std::string& ended_early);
/// Writes such a result for people.
[[nodiscard]] std::string summary_text(const nlohmann::json& summary);

}  // namespace tool::bench
