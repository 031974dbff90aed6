#pragma once

#include "bench/chain_target.hpp"
#include "bench/options.hpp"

namespace tool::bench {

/// Asks the agent where its chains are. Throws `failure`.
/// With etcd, this process must be able to read the agent's certificate files.
[[nodiscard]] chain_location find_chain(const bench_options& options);

}  // namespace tool::bench
