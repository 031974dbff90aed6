#pragma once

#include <asio/io_context.hpp>
#include <memory>
#include <optional>

#include "artillery/chains.hpp"
#include "artillery/replication.hpp"
#include "bench/client.hpp"
#include "bench/options.hpp"

namespace tool::bench {

/// What the clients of an artillery cluster connect to.
struct chain_location {
  artillery::replication::client_config chain;
  std::optional<artillery::chains::client_config> many;  ///< takes the place of `chain`
  std::size_t copies = 0;                                ///< of each of many chains
  bool is_durable = false;                               ///< of many chains
  std::string version;                                   ///< of the agent
};

/// Returns an artillery cluster as a target. Its clients use the native protocol, and connect to every replica.
[[nodiscard]] std::unique_ptr<target> open_chain(asio::io_context& io, chain_location at,
                                                 artillery::replication::client_options options,
                                                 const bench_options& wanted, const run_scope& scope);

}  // namespace tool::bench
