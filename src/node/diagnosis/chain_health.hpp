#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "artillery/health.hpp"
#include "node/chain_lives.hpp"
#include "node/node_facts.hpp"

// Texts for operators about missing voters and replicas.

namespace artillery::detail {

/// Names the present voters whose votes are lost when they stop, and says what to do. Empty if there are none.
[[nodiscard]] std::string explain_votes_without_directory(const replication::view& chain, const chain_lives& lives);
/// Condition in advice to force a new chain, if the cluster uses keys.
inline constexpr std::string_view but_not_keys =
    ", and do not merely lack the cluster's key (see `artillery key show FILE` at their hosts)";

/// Names the voters that are away, and says what to do.
[[nodiscard]] std::string describe_lost_votes(const replication::view& chain, const chain_lives& lives);
/// Returns the message for a chain that lost the majority of its voters, or for a node that is cut off from its chain.
/// Empty if the majority is present, as far as is known.
/// `has_copy`: see `has_copy_to_recover`. If `counts_unseen` is set, a voter that membership does not know also counts
/// as missing.
[[nodiscard]] std::string explain_lost_majority(const replication::view& chain, const chain_lives& lives, bool has_copy,
                                                bool counts_unseen = false);

/// Returns the finding for a node that is a chain of its own while other nodes of its cluster hold data, too.
[[nodiscard]] std::optional<finding> find_private_chain(const chain_lives& lives);

/// Returns why no node of the chain should be stopped now. Empty if any one of them can be stopped without losing data
/// or service. `wanted` is the number of replicas that the chain should have.
[[nodiscard]] std::string why_not_to_stop(const replication::view& chain, std::size_t wanted, const chain_lives& lives);

}  // namespace artillery::detail
