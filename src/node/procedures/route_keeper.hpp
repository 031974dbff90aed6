#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "node/node_step.hpp"

namespace artillery::detail {

/// Passes the addresses that membership knows to the replica, the client and the register. Nodes are identified by
/// their ids, and may move at any time.
class route_keeper {
public:
  /// Returns the replica's address if it has changed.
  [[nodiscard]] std::optional<endpoint> update(node_step& step);
  /// A vote of this node has come through membership, and not by UDP. Returns true if an update is needed.
  [[nodiscard]] bool on_relayed_vote(const node_id& voter, time_point now);
  /// A machine is slow. Late votes are relayed, too, so those up to now say nothing about UDP.
  void excuse_relayed_votes(time_point now) noexcept {
    for (auto& each : blocked_) each.second.since = now;
  }

private:
  struct blocked_voter {
    time_point since;
    time_point last;
    bool is_reported = false;
  };

  void follow_detours(node_step& step);
  void locate_voters(node_step& step);

  endpoint replica_at_;
  std::vector<std::pair<endpoint, endpoint>> detours_;
  std::vector<replication::voter_address> voters_at_;
  std::map<node_id, blocked_voter> blocked_;
  std::vector<node_id> to_report_;
};

}  // namespace artillery::detail
