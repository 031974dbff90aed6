#pragma once

#include "bench/cli/run_outcome.hpp"
#include "bench/options.hpp"
#include "results/run.hpp"

namespace tool::bench {

/// Returns a run in the result format of all benchmarks, with one row for each measurement.
[[nodiscard]] results::run result_rows(const bench_options& wanted, const run_outcome& outcome);

}  // namespace tool::bench
