#pragma once

#include "bench/client.hpp"
#include "bench/options.hpp"
#include "system/process_memory.hpp"

// Checks before the first write. Each throws `failure`.

namespace tool::bench {

/// The values in flight must fit the memory of this process.
void require_memory(const bench_options& wanted, const memory_limit& limit);
/// The objects must fit the system, which would otherwise refuse the writes of its other users, too.
void require_room(const bench_options& wanted, const target_limits& limits);
/// Raises the limit on open files as far as it may. All connections must then fit both sides.
void require_connections(const bench_options& wanted, const target_limits& limits);

}  // namespace tool::bench
