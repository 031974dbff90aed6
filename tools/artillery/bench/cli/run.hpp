#pragma once

#include "bench/options.hpp"
#include "exit_code.hpp"

namespace tool::bench {

/// Loads the objects, measures at each rate, erases the objects, and prints the result. Throws `failure`.
exit_code run_bench(const bench_options& options);

}  // namespace tool::bench
