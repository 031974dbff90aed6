#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/node/types.hpp"
#include "node/chain_lives.hpp"

// Texts for operators about nodes that lack a part of the replicated log.

namespace artillery::detail {

/// Whether the chain has a log, and a node with this `replica_status::machine` is no copy of it.
[[nodiscard]] inline bool is_incomplete(const std::optional<replication::machine_state>& machine) noexcept {
  return machine && *machine != replication::machine_state::complete;
}

[[nodiscard]] std::string explain_incomplete_machine(const std::string& name, replication::machine_state state);

/// Returns sentences that follow advice to force or restart a chain. Empty if the chain has no log.
[[nodiscard]] std::string advise_on_log(const replication::replica_status& here);

inline constexpr std::string_view last_log_leaves_notice =
    "this node leaves with a copy of the replicated log, and no other replica stays. Keep its directory and "
    "its state machine's data";
inline constexpr std::string_view last_log_stays_advice =
    "the node was not replaced: no other one has a complete copy of the replicated log. See the status of their logs, "
    "and try again";
inline constexpr std::string_view force_needs_log_advice =
    "no chain was forced: this node has no complete copy of the replicated log. Force it at a node whose state machine "
    "is complete, or restore a backup. force_options::older_copy accepts the loss";
inline constexpr std::string_view forced_without_log_notice =
    "the new chain has no complete copy of the replicated log, so its older entries may be lost. Keep the directories "
    "and the state machines' data of the other nodes, or restore a backup";

}  // namespace artillery::detail
