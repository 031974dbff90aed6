#pragma once

#include <optional>
#include <string>

#include "artillery/clock.hpp"
#include "artillery/node/types.hpp"
#include "artillery/replication/types.hpp"
#include "node/chain_lives.hpp"

namespace artillery::detail {

/// What a node knows about the writes of its chain.
struct write_facts {
  const node_status& node;
  replication::view chain;
  std::optional<replication::client_status> client;  ///< none: the node has not reached a chain
  time_point now;
};

/// Returns why writes at this node are not answered at present, and what to do. Empty if no problem is known.
[[nodiscard]] std::string why_no_writes(const write_facts& facts, const chain_lives& lives);

}  // namespace artillery::detail
