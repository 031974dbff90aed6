#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "artillery/node_id.hpp"
#include "artillery/replication/types.hpp"
#include "node/chain_lives.hpp"

// Which nodes lack the cluster key that the others use, so that some of them refuse each other's messages. Pure.

namespace artillery::detail {

/// The key that the nodes decided to use last, and the nodes that do not have it.
struct missing_key {
  std::uint8_t id = 0;
  std::vector<node_id> lacking;  ///< never empty
  bool is_apart = false;         ///< two nodes have no key in common

  friend bool operator==(const missing_key&, const missing_key&) = default;
};

/// Returns no value if all nodes of the chain, and all other present nodes that host a replica, have the key, as far as
/// is known.
[[nodiscard]] std::optional<missing_key> find_missing_key(const replication::view& chain, const chain_lives& lives);

/// Names the nodes that lack the key, and says what to do. Empty if there are none.
[[nodiscard]] std::string explain_missing_key(const replication::view& chain, const chain_lives& lives);
/// The same, but only if nodes refuse each other's messages. If this is not known of any member, names the addresses
/// from which messages under other keys arrive.
[[nodiscard]] std::string explain_refusals(const replication::view& chain, const chain_lives& lives);
/// The same, as the cause for which nodes are absent. Messages under other keys may come from another cluster, even at
/// the same addresses, so the advice for that case follows. `absent` names those that the caller does not.
[[nodiscard]] std::string explain_absence_by_keys(const replication::view& chain, const chain_lives& lives,
                                                  const std::string& absent);

/// Names the present nodes of the chain that would start again without the keys of the others. Empty if there are none.
[[nodiscard]] std::string explain_lost_at_restart(const replication::view& chain, const chain_lives& lives);

/// Returns whether two present nodes of the chain have no key in common.
[[nodiscard]] bool has_nodes_apart(const replication::view& chain, const chain_lives& lives);

/// Returns whether a node of the chain and this node refuse each other's messages, as far as is known.
[[nodiscard]] bool is_refused(const replication::member& who, const chain_lives& lives);

/// Returns the present nodes outside the chain that have no key in common with one of its replicas. Each replica needs
/// a connection to several others.
[[nodiscard]] std::vector<node_id> unfit_for_chain(const replication::view& chain, const chain_lives& lives);

}  // namespace artillery::detail
