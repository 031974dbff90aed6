#pragma once

#include <string>
#include <vector>

#include "artillery/node/types.hpp"
#include "node/chain_lives.hpp"

// Texts for operators about slow machines.

namespace artillery::detail {

/// A few slow syncs are no problem by themselves, but they explain one.
[[nodiscard]] bool has_slow_syncs(const replica_figures& of);

/// Names the machine, the cause and the remedy. Empty if the figures show no problem.
[[nodiscard]] std::string explain_slow_machine(const replica_figures& of, const std::string& name);

/// Returns such a text for each machine with a problem. This node's own disk needs no survey.
[[nodiscard]] std::vector<std::string> explain_slow_machines(const std::vector<replica_figures>& surveyed,
                                                             const replication::replica_status& here,
                                                             const chain_lives& lives);

/// Names the learner for which this node slows the writes, and the remedy. Empty if there is none.
[[nodiscard]] std::string explain_awaited_learner(const replication::replica_status& here, const chain_lives& lives);

/// Returns the texts for those replicas of `chain` that keep its writes waiting. Empty if none is known.
[[nodiscard]] std::string explain_slow_writes(const node_status& node, const replication::view& chain,
                                              const chain_lives& lives);

}  // namespace artillery::detail
