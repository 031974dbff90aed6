#pragma once

#include <vector>

#include "base/state_hash.hpp"
#include "replication/chain/placement.hpp"
#include "replication/views/learner_feed.hpp"

namespace artillery::replication {

struct node_since {
  node_id who;
  time_point since;
};

/// The nodes that ask to join, of which the tail admits some as learners.
class join_requests {
public:
  void begin_epoch(const placement& place);
  /// Of two processes of one node, the later one counts. A process that has served before is the earlier one. The later
  /// one has to ask again in each epoch. Until it does, the earlier one is not admitted.
  void note_newcomer(const hello& peer, time_point now, const replica_config& config);
  /// At the tail, after `note_newcomer`: the peer knows the view in force.
  void note_candidate(const hello& peer, time_point now);
  void forget_candidates() noexcept { candidates_.clear(); }
  /// Forgets the candidates that have not asked for long.
  void expire(time_point now, const replica_config& config);

  /// Oldest first, at most one for each node.
  [[nodiscard]] const std::vector<candidate>& candidates() const noexcept { return candidates_; }
  [[nodiscard]] const candidate* find(const node_id& who) const noexcept;
  void hash(detail::state_hash& into, time_point now) const;

private:
  std::vector<candidate> candidates_;
  std::vector<node_since> newcomers_;  // nodes with a new process that asked to join lately
};

}  // namespace artillery::replication
