#pragma once

#include <chrono>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/node_id.hpp"
#include "artillery/replication/figures.hpp"

// The threshold, periods and texts that a replica and its node share when they report slow replicas.

namespace artillery::replication {

/// A sync is slow after this time, plus the time that its bytes take at 16 MiB/s.
inline constexpr duration slow_sync = std::chrono::milliseconds{200};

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

/// Says that the tail slows the writers for this learner, and what to do.
[[nodiscard]] std::string describe_slowed_writes(std::string_view learner);

/// Says how slow a disk is, and what to do. The text follows the words "the disk".
[[nodiscard]] std::string describe_slow_disk(const disk_figures& disk);

}  // namespace artillery::replication
