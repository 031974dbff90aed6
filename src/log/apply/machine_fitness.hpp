#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "log/apply/applier.hpp"
#include "log/peers/peer_reports.hpp"

namespace artillery::replication::machines {

/// Decides when the writers stop waiting for this node's slow state machine, and when its replica asks for a
/// replacement.
class machine_fitness {
public:
  /// A state machine is slow only compared with enough others. So load that slows all alike excludes none.
  /// The stall ends with a fast call, when it has caught up, or when too few others are complete.
  void judge_speed(const applier& own, std::uint64_t newest, const peer_reports& peers, const chain_facts& chain);
  [[nodiscard]] bool is_slow() const noexcept { return !problem_.empty(); }
  [[nodiscard]] const std::string& problem() const noexcept { return problem_; }

  /// Returns whether the state machine has stopped some seconds ago, and has not been complete since.
  [[nodiscard]] bool judge_unfit(bool has_stopped, machine_state state, const log_step& step) noexcept;

private:
  std::string problem_;
  std::optional<time_point> stopped_at_;
};

}  // namespace artillery::replication::machines
