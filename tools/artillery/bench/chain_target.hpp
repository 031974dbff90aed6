#pragma once

#include <asio/io_context.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "artillery/chains.hpp"
#include "artillery/replication.hpp"
#include "bench/client.hpp"
#include "bench/options.hpp"
#include "bench/replica_disks.hpp"

namespace tool::bench {

/// What an agent reports about the chains that hold the objects.
struct chain_state {
  std::size_t replicas = 0;  ///< with many chains, the fewest
  std::size_t replicas_most = 0;
  bool is_durable = false;  ///< whether the replicas that have a disk wait for it
  std::uint64_t epoch_sum = 0;
  std::vector<replica_disks::chain> holders{};  ///< of each chain
};

/// What the clients of an artillery cluster connect to.
struct chain_location {
  artillery::replication::client_config chain;
  std::optional<artillery::chains::client_config> many;  ///< takes the place of `chain`
  std::string version;                                   ///< of the agent
  chain_state state;
  replica_disks disks;
  std::string memory_file_system;  ///< see `system_description`
  /// Also updates the disks. It blocks, and throws `failure`.
  std::function<chain_state(replica_disks&)> ask_state;
  target_limits limits;
};

/// Returns an artillery cluster as a target. Its clients use the native protocol, and connect to every replica.
[[nodiscard]] std::unique_ptr<target> open_chain(asio::io_context& io, chain_location at,
                                                 artillery::replication::client_options options,
                                                 const bench_options& wanted, const run_scope& scope);

}  // namespace tool::bench
