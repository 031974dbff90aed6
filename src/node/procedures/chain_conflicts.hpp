#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "artillery/node/types.hpp"
#include "node/procedures/replica_table.hpp"

namespace artillery::detail {

/// What a node has decided about its chain so far.
struct chain_choice {
  std::optional<std::uint64_t> chain;                  ///< genesis of the chain that it uses
  bool belongs = false;                                ///< to that chain, for good
  bool is_bound = false;                               ///< it may use only the chain of its directory
  bool is_unused_backup = false;                       ///< it was restored from a backup, and has founded no chain yet
  std::span<const replication::replica_id> confirmed;  ///< the nodes on the list that it has confirmed
  std::span<const std::uint64_t> left;                 ///< geneses of the chains that it has used before
};

/// Returns why there is no chain, or more than one, with an explanation for users.
[[nodiscard]] std::optional<chain_conflict> find_chain_conflict(const replica_table& table, const chain_choice& own);

}  // namespace artillery::detail
