#pragma once

#include <optional>
#include <string>
#include <vector>

#include "worlds/history/objects_history.hpp"

namespace artillery::sim {

/// A change as a watch must report it.
struct expected_change {
  replication::change what{};  ///< its kind does not count
  /// The kinds that are right. There are several if several calls of unknown outcome may have made the change.
  std::vector<replication::change::kind> kinds{};
};

/// Checks that each batch has exactly the changes of the watch's range between the batch before and its own position.
/// `all` is ordered by position, then by key.
[[nodiscard]] std::optional<std::string> check_watch(const recorded_watch& watch,
                                                     const std::vector<expected_change>& all);

}  // namespace artillery::sim
