#pragma once

#include <chrono>
#include <map>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/node_id.hpp"

namespace artillery::replication {

/// The periods in which nodes are slow. A node that is slow by turns has one long period, and so is logged once.
class slow_periods {
public:
  static constexpr duration over_after = std::chrono::minutes{1};

  /// Notes that the node is slow now. Returns true if that begins a period.
  [[nodiscard]] bool note(const node_id& who, time_point now) { return slow_at_.insert_or_assign(who, now).second; }

  /// Ends the periods that are over, and returns their nodes.
  [[nodiscard]] std::vector<node_id> expire(time_point now) {
    std::vector<node_id> over;
    for (const auto& [who, at] : slow_at_) {
      if (now >= at + over_after) over.push_back(who);
    }
    for (const node_id& each : over) slow_at_.erase(each);
    return over;
  }

  [[nodiscard]] bool empty() const noexcept { return slow_at_.empty(); }

private:
  std::map<node_id, time_point> slow_at_;
};

}  // namespace artillery::replication
