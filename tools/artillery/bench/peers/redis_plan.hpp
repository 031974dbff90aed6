#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "bench/client.hpp"
#include "bench/peers/peer.hpp"

namespace tool::bench {

/// What a server reports about itself.
struct redis_facts {
  std::string info;         ///< the reply to INFO
  std::string appendfsync;  ///< empty if the server refuses CONFIG GET
  bool has_waitaof = false;
  bool skips_fsync_in_rewrites = false;         ///< `no-appendfsync-on-rewrite`
  std::optional<std::uint64_t> idle_seconds{};  ///< `timeout`; empty if the server refuses CONFIG GET
};

/// How a run confirms its writes, and what that guarantees.
struct redis_plan {
  std::size_t awaited_replicas = 0;
  bool awaits_fsync = false;
  system_description description;
  target_limits limits{};
  artillery::duration ping_interval{};  ///< keeps idle connections open
  std::uint64_t evicted_before = 0;
};

/// Throws `failure` if the server cannot run the load as requested.
[[nodiscard]] redis_plan plan_redis_run(const redis_facts& facts, const peer_options& wanted, const run_scope& scope);

/// Returns what a run with this plan guarantees while the server reports these facts.
[[nodiscard]] system_description describe_redis_run(const redis_facts& facts, const redis_plan& plan);

}  // namespace tool::bench
