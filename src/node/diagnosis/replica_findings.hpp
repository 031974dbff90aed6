#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "artillery/replication/types.hpp"
#include "node/diagnosis/findings.hpp"

namespace artillery::detail {

/// What an examination needs to know of the other nodes.
struct peer_lookup {
  std::function<std::string(const node_id&)> name_of;
  std::function<bool(const node_id&)> is_present;
};

/// A replica that this node hosts: that of the only chain, of the root, or of a data chain.
struct examined_replica {
  const replication::replica_status& status;
  node_id node;
  time_point now;
  std::size_t copies = 0;  ///< that its chain should have
  std::size_t store_bytes_max = 0;
  std::optional<std::size_t> chain{};            ///< set for a data chain
  std::string failure{};                         ///< why it has ended or could not start
  const replication::log_status* log = nullptr;  ///< of its replicated log, if it has one
  bool had_damaged_log = false;
};

/// Returns the problems of a replica, and of its store, disk, learners and state machine.
[[nodiscard]] std::vector<finding> examine_replica(const examined_replica& own, const peer_lookup& peers);

/// Returns the code for a chain that serves with this number of replicas. No value if that is enough.
[[nodiscard]] constexpr std::optional<finding_code> judge_copies(std::size_t copies, std::size_t wanted,
                                                                 std::size_t replicas_min) noexcept {
  if (copies == 0) return finding_code::chain_unavailable;
  if (copies < replicas_min) return finding_code::too_few_replicas;
  if (copies >= wanted) return std::nullopt;
  return copies == 1 ? finding_code::single_copy : finding_code::copies_missing;
}

/// Returns the finding about a state machine in the state `failed` or `stalled`.
[[nodiscard]] finding broken_machine_finding(const replication::machine_status& of, const std::string& name);
[[nodiscard]] inline bool is_broken(replication::machine_state state) noexcept {
  return state == replication::machine_state::failed || state == replication::machine_state::stalled;
}

/// Whether calls that last timed out then still count as failing. That must expire, since a load balancer sends no
/// calls to a node that is not ready.
[[nodiscard]] inline bool still_fail(std::optional<time_point> failed_at, time_point now) noexcept {
  return failed_at && now < *failed_at + std::chrono::seconds{5};
}

/// Returns why no node should stop while the replicas with these names cannot write: the chain depends on its others.
/// Empty if all `replicas` are blocked, so that full disks can be enlarged one node at a time.
[[nodiscard]] std::string explain_blocked_replicas(const std::vector<std::string>& names, std::size_t replicas);

}  // namespace artillery::detail
