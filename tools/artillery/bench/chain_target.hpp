#pragma once

#include <asio/io_context.hpp>
#include <functional>
#include <memory>
#include <optional>

#include "artillery/chains.hpp"
#include "artillery/replication.hpp"
#include "bench/client.hpp"
#include "bench/options.hpp"

namespace tool::bench {

/// What an agent reports about the chains that hold the objects.
struct chain_state {
  std::size_t replicas = 0;  ///< with many chains, the fewest
  std::size_t replicas_most = 0;
  bool is_durable = false;
  std::uint64_t epoch_sum = 0;
};

/// What the clients of an artillery cluster connect to.
struct chain_location {
  artillery::replication::client_config chain;
  std::optional<artillery::chains::client_config> many;  ///< takes the place of `chain`
  std::string version;                                   ///< of the agent
  chain_state state;
  std::function<chain_state()> ask_state;  ///< blocks; throws `failure`
  target_limits limits;
};

/// Returns an artillery cluster as a target. Its clients use the native protocol, and connect to every replica.
[[nodiscard]] std::unique_ptr<target> open_chain(asio::io_context& io, chain_location at,
                                                 artillery::replication::client_options options,
                                                 const bench_options& wanted, const run_scope& scope);

}  // namespace tool::bench
