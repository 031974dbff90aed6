#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/replication/types.hpp"
#include "replication/interface/slowness.hpp"

namespace artillery::replication {

/// Decides when a replica reports that its own disk, or another member, is slow, or that it slows the writers for a
/// learner. It needs no timer while all is well.
class slow_notices {
public:
  struct output {
    std::vector<std::string> warnings;
    std::vector<event> events;
  };

  /// Whether to call `update`. Ask whenever a timer of the replica expires.
  [[nodiscard]] bool is_due(time_point now) const noexcept { return now >= due_at_; }
  [[nodiscard]] output update(const replica_status& status, std::string_view directory, time_point now);
  [[nodiscard]] std::optional<time_point> next_deadline() const noexcept {
    return periods_.empty() ? std::nullopt : std::optional{due_at_};
  }

private:
  [[nodiscard]] const learner_status* newly_awaited(const replica_status& status, time_point now);

  slow_periods periods_;
  slow_periods awaited_;  // learners
  std::optional<time_point> slows_writes_since_;
  time_point due_at_{};
};

}  // namespace artillery::replication
