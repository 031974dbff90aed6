#pragma once

#include "bench/chain_target.hpp"
#include "bench/options.hpp"

namespace tool::bench {

/// Asks the agent where its chains are. Throws `failure`.
[[nodiscard]] chain_location find_chain(const bench_options& options);

}  // namespace tool::bench
