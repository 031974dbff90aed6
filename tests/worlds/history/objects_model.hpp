#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "worlds/history/objects_history.hpp"

// The reference model of a chain's objects: one sorted map. It shares no code with the head of a chain.

namespace artillery::sim {

struct model_object {
  std::string value;
  replication::version version{};
  replication::lifetime lifetime{};  ///< never `unchanged`
  /// The lifetime began between these two times.
  time_point begun_from{};
  time_point begun_until{};
};

using model_objects = std::map<std::string, model_object, std::less<>>;

struct model_change {
  replication::change::kind what = replication::change::kind::put;
  std::optional<std::string> value{};
  replication::lifetime lifetime = replication::lifetime::unchanged();
};

/// What a write does to certain objects. Whether its sessions have ended is not decided here.
struct model_outcome {
  std::vector<std::error_code> refusals{};          ///< all that apply; the head may report any of them
  std::vector<replication::session_id> sessions{};  ///< named by the operations that are applied
  bool succeeded = true;
  std::vector<std::int64_t> numbers{};
  std::string value{};
  std::map<std::string, model_change> changes{};
};

/// Returns what the write does at position `at`. `rules` provides the commands and the limits.
[[nodiscard]] model_outcome outcome_in_model(const model_objects& objects, const objects_call& write,
                                             const replication::version& at, const objects_history& rules);

/// Returns how the answer to a read differs from the objects, or nothing.
[[nodiscard]] std::optional<std::string> read_differs(const model_objects& objects, const objects_call& read);

/// Returns `epoch.seq`.
[[nodiscard]] std::string position_text(const replication::version& at);

}  // namespace artillery::sim
