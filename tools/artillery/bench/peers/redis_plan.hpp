#pragma once

#include <cstddef>
#include <string>

#include "bench/client.hpp"
#include "bench/peers/peer.hpp"

namespace tool::bench {

/// What a server reports about itself.
struct redis_facts {
  std::string info;         ///< the reply to INFO
  std::string appendfsync;  ///< empty if the server refuses CONFIG GET
  bool has_waitaof = false;
  bool skips_fsync_in_rewrites = false;  ///< `no-appendfsync-on-rewrite`
};

/// How a run confirms its writes, and what that guarantees.
struct redis_plan {
  std::size_t awaited_replicas = 0;
  bool awaits_fsync = false;
  system_description description;
};

/// Throws `failure` if the server cannot run the load as requested.
[[nodiscard]] redis_plan plan_redis_run(const redis_facts& facts, redis_wait wait, const run_scope& scope);

}  // namespace tool::bench
