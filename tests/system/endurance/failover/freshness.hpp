#pragma once

#include <map>
#include <string>
#include <vector>

#include "sim/protocols/history.hpp"

namespace failover {

/// Finds stale strong reads: those that return less than the versions acknowledged to writers. The checkers of
/// histories find the same errors and more. This class names the reads, and distinguishes a lost write from a late
/// answer.
class freshness {
public:
  explicit freshness(const artillery::sim::history& operations);

  /// Whether this answered strong read misses a write that was acknowledged before the read began.
  [[nodiscard]] bool is_stale(const artillery::sim::history_operation& read) const;

private:
  struct acknowledgement {
    artillery::time_point at;
    artillery::replication::version newest;  ///< of all writes acknowledged by then
  };
  struct object {
    std::vector<acknowledgement> writes;  ///< in order of time
    std::vector<artillery::replication::version> erases;
    bool has_unknown_erase = false;  ///< an erase without an answer, which may have happened at any time
  };

  std::map<std::string, object> objects_;
};

}  // namespace failover
