#pragma once

#include <optional>
#include <set>
#include <string>

#include "sim/protocols/history.hpp"

namespace artillery::sim {

/// The order of a chain's log, derived from the answers to its clients.
struct witnessed_log {
  journal log;  ///< in the order of positions
  /// Objects with an erase of unknown outcome. An absent object has no version. So no answer shows the position of such
  /// an erase, or whether it has one. The log is not enough to judge these objects.
  std::set<std::string> undecided;
  std::optional<std::string> fault;  ///< a contradiction that no order of the log can explain
};

/// Reconstructs the log from the versions in a history, for histories without a recorded log. A version names a log
/// position, and every answer with a version shows what is at that position. A write of unknown outcome that no answer
/// shows is left out; no answer can contradict that. Each put must have a unique value.
[[nodiscard]] witnessed_log log_of_versions(const history& operations);

}  // namespace artillery::sim
