#pragma once

#include <optional>
#include <string>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/node/types.hpp"
#include "artillery/replication/types.hpp"
#include "node/chain_lives.hpp"
#include "node/diagnosis/replica_findings.hpp"

namespace artillery::detail {

/// What a node knows about the writes to any chain.
struct examined_writes {
  node_id node;
  const replication::view& chain;
  const replication::client_status& client;
  time_point now;
  bool is_stopped = false;         ///< this node's replica is in the chain, and a neighbour does not answer it
  std::vector<node_id> missing{};  ///< replicas whose processes are gone
  std::string slowness{};          ///< explains which replicas keep the writes waiting
};

/// Returns why writes, or else strong reads, at this node are not answered at present. No value if no problem is known.
[[nodiscard]] std::optional<finding> examine_writes(const examined_writes& facts, const peer_lookup& peers);

/// What a node knows about the writes of its own chain, which is in force.
struct write_facts {
  const node_status& node;
  replication::view chain;
  replication::client_status client;
  time_point now;
};

/// Like `examine_writes`, but also looks for the cause among the voters, keys and disks.
[[nodiscard]] std::optional<finding> why_no_writes(const write_facts& facts, const chain_lives& lives);

/// The result refers to `lives`.
[[nodiscard]] peer_lookup lookup_in(const chain_lives& lives);

}  // namespace artillery::detail
