#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "artillery/replication/types.hpp"
#include "bench/client.hpp"

namespace asio {
class io_context;
}

namespace tool::bench {

/// What a write to Valkey or Redis waits for, besides the primary's reply.
enum class redis_wait : std::uint8_t { automatic, none, replicas, fsync };
inline constexpr std::array<std::string_view, 4> redis_wait_names{"auto", "none", "replicas", "fsync"};

/// Selects a system other than the agent's cluster.
struct peer_options {
  std::string address;  ///< the URL of --target, which has no password; empty for the agent's cluster
  redis_wait wait = redis_wait::automatic;
  bool allows_eviction = false;
};

/// Asks the servers what they guarantee, and blocks until they answer. Throws `failure`.
[[nodiscard]] std::unique_ptr<target> open_peer(asio::io_context& io, const peer_options& options,
                                                const run_scope& scope,
                                                const artillery::replication::consistency& level);

/// Returns the options for a shell's command line, each after a space.
[[nodiscard]] std::string peer_arguments(const peer_options& options);

}  // namespace tool::bench
