#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "artillery/chains/types.hpp"
#include "artillery/membership/types.hpp"
#include "artillery/node/types.hpp"

namespace artillery::admin {

/// What a node knows of its cluster at one moment.
struct cluster_state {
  health_report health{};
  std::vector<membership::member> members{};
  std::optional<replication::view> chain{};  ///< the only chain, or the root
  std::vector<replica_figures> figures{};    ///< of its nodes; empty without a survey
  chains::status shards{};
  std::size_t replicas_min = 1;
};

/// Returns how many nodes may fail at once, whichever they are, before writes or strong reads need an operator.
/// A node that is suspected, has not answered the survey, or reports a broken replica or vote, counts as failed.
[[nodiscard]] std::size_t failures_tolerated(const cluster_state& state);

}  // namespace artillery::admin
