#pragma once

#include <string>

#include "bench/cli/run_outcome.hpp"

namespace tool::bench {

/// Writes each measurement in the format of YCSB's text exporter: `[READ], Operations, 950`.
/// Each rate has a block that begins with `[OVERALL]`. An additional section `[UNSENT]` counts unsent operations.
/// At a fixed rate, latencies count from the intended start. The usual summary goes to standard error.
[[nodiscard]] std::string ycsb_summary(const run_outcome& outcome);

}  // namespace tool::bench
