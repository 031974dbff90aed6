#pragma once

#include <vector>

#include "artillery/clock.hpp"
#include "artillery/replication/types.hpp"
#include "base/state_hash.hpp"

namespace artillery::replication {

/// For how long a learner must answer promptly before it is promoted, after it was dropped for being slow. The time
/// grows with each drop, so that a machine that is slow by turns soon stays a learner.
/// It begins at twice `readmit_min`, and grows fourfold up to half of `readmit_max`. A spare may take the place of a
/// learner that stays slow.
class probation {
public:
  void begin(const node_id& who, const replica_config& config, time_point now);
  /// The node is a replica again.
  void end(const node_id& who, time_point now) noexcept;
  void forgive() noexcept { terms_.clear(); }
  /// 0 if the node is not on probation.
  [[nodiscard]] duration length_of(const node_id& who) const noexcept;
  void hash(detail::state_hash& into, time_point now) const;

private:
  struct term {
    node_id who;
    duration length{};
    time_point ended_at = time_point::max();
  };

  std::vector<term> terms_;  // oldest first
};

}  // namespace artillery::replication
