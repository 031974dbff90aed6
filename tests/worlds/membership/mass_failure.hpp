#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "base/random.hpp"
#include "worlds/membership/membership_world.hpp"

namespace artillery::sim {

/// Faults that affect many members at once, and their checks. Each needs a converged cluster with the timings of `lan`,
/// and reports violations to the world's checkers.
class mass_failure {
public:
  /// What else is wrong with the network of the first survivor.
  enum class obstacle : std::uint8_t { none, no_datagrams, only_helpers };

  mass_failure(membership_world& world, const detail::random& random)
      : world_{world}, random_{random.fork("mass failure")} {}

  /// Draws an isolation and a mass failure for a third of the seeds. Returns the number of members that it ended.
  std::size_t run();
  /// Cuts one member off for `length`. No other member may then report any member but that one as failed.
  void isolate_one(duration length);
  /// Ends all members but `survivors`, at random times within `spread`. Each survivor must report each of them within a
  /// minute, and no survivor. Returns the longest time to a report.
  duration end_all_but(std::size_t survivors, duration spread = {}, obstacle with = obstacle::none);

private:
  [[nodiscard]] bool is_broken() { return !world_.checkers().violations().empty(); }
  void obstruct(const std::vector<host>& survivors, obstacle with);
  [[nodiscard]] std::map<node_id, std::size_t> processes_of(const std::vector<host>& hosts) const;

  membership_world& world_;
  detail::random random_;
};

}  // namespace artillery::sim
