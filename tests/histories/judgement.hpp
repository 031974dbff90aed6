#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "sim/protocols/history.hpp"

namespace histories {

struct violation {
  std::string what;
  std::optional<std::size_t> operation;  ///< its position in the history, from 0, if one operation is to blame
};

/// The results of the simulator's checkers for a history.
struct judgement {
  // Operations by kind.
  std::size_t strong_reads = 0;
  std::size_t other_reads = 0;
  std::size_t puts = 0;
  std::size_t erases = 0;
  std::size_t pending = 0;  ///< of any kind
  std::size_t voids = 0;

  // What was checked.
  std::size_t log_records = 0;    ///< records of the log, in the order of their versions
  std::size_t judged_by_log = 0;  ///< operations
  std::size_t objects = 0;
  std::size_t objects_searched = 0;   ///< an order was found or ruled out, without using the versions
  std::size_t searches_given_up = 0;  ///< searches that reached the maximum number of steps
  /// Given up, and an erase of unknown outcome excludes them from the log's check, too.
  std::size_t objects_unjudged = 0;

  std::vector<violation> violations;
};

[[nodiscard]] judgement judge(const artillery::sim::history& operations);

}  // namespace histories
