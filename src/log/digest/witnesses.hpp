#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "log/apply/applier.hpp"
#include "log/peers/peer_reports.hpp"
#include "log/read/follower.hpp"

namespace artillery::replication::machines {

/// L8: decides whose digests are votes against this node's state machine.
///
/// A state machine that has loaded a snapshot has all the faults of its donor, so it is no second opinion. It reports
/// that it is a *copy*. A copy is a witness only against nodes that have had the same digest as it since the load: any
/// difference from them has arisen later. It stops being a copy when it has equalled two nodes that are none, since at
/// most one of those was its donor.
class witnesses {
public:
  /// Takes the result of each job of the state machine.
  void note(const machine_result& result, const stored_state& stored, const log_step& step);
  void flush(const applier& machine, const follower& window, const peer_reports& peers, local_log& log,
             const log_step& step);

  [[nodiscard]] bool counts(const machine_report& other) const noexcept;
  /// Returns the next index at which a new copy has asked all nodes to hash; 0 if there is none.
  [[nodiscard]] std::uint64_t next_meeting() const noexcept { return next_meeting_; }
  /// Whether a meeting lies ahead, or the proposal of another one depends on the next entries.
  [[nodiscard]] bool arranges_meeting() const noexcept {
    return next_meeting_ != 0 || (proposed_ != 0 && proposals_left_ != 0);
  }
  void describe(machine_report& into) const noexcept;

private:
  void remember(const machine_report& copy, const log_step& step);
  void propose_meeting(const applier& machine, std::uint64_t newest, duration cost, const log_step& step);

  bool has_started_ = false;
  snapshot_tag copy_of_;
  std::vector<std::uint64_t> equalled_;  // keys of copies, oldest first

  // Under load, a first comparison meets only one other node. So a new copy asks for a common digest.
  int proposals_left_ = 0;
  std::set<node_id> compared_;
  std::uint64_t proposed_ = 0;
  std::uint64_t sampled_index_ = 0;  // 0: no sample
  time_point sampled_at_{};
  std::uint64_t next_meeting_ = 0;
};

/// Whether the other node's digests can be compared with those of this machine.
[[nodiscard]] bool has_comparable_digests(const machine_report& other, const applier& machine) noexcept;

}  // namespace artillery::replication::machines
