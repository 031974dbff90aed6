#pragma once

#include <functional>
#include <memory>

#include "bench/client.hpp"
#include "bench/peers/redis_plan.hpp"
#include "bench/peers/resp_connection.hpp"

namespace tool::bench {

/// Returns a client of Valkey or Redis. `connect` opens an authenticated connection to the primary.
///
/// Pipelined writes share one WAIT, which fails after a third of the timeout. Since WAIT blocks its connection, a
/// client that waits has one connection for reads and two for writes.
[[nodiscard]] std::unique_ptr<client> make_redis_client(
    const std::function<std::unique_ptr<resp_connection>()>& connect, const redis_plan& plan, const run_scope& scope);

}  // namespace tool::bench
