#pragma once

#include <memory>

#include "bench/peers/peer.hpp"
#include "bench/peers/server_address.hpp"

namespace tool::bench {

/// Opens a primary of Valkey or Redis, with the credentials in ARTILLERY_REDIS_PASSWORD and ARTILLERY_REDIS_USER.
/// Throws `failure`.
[[nodiscard]] std::unique_ptr<target> open_redis(asio::io_context& io, const server_address& primary,
                                                 const run_scope& scope, const peer_options& wanted);

}  // namespace tool::bench
