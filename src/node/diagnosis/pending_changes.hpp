#pragma once

#include <string>
#include <vector>

#include "node/node_step.hpp"

namespace artillery::detail {

/// Says that this voter does not work, and how it gets replaced.
[[nodiscard]] std::string describe_failed_voter(const replication::member& voter, const node_settings& settings,
                                                const chain_lives& lives);
/// Returns `node_status::pending_changes` for the node's own chain. `remarks`: see `node_step::pending`.
[[nodiscard]] std::string describe_pending(const node_settings& settings, const replication::chain_size& size,
                                           const replication::view& chain, const chain_lives& lives,
                                           const std::vector<std::string>& remarks);
[[nodiscard]] std::string describe_pending(const node_step& step);

}  // namespace artillery::detail
