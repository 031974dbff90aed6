#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include <string>
#include <utility>
#include "log/log_effects.hpp"

namespace artillery::replication::machines {

/// What the comparison of digests needs of the machine.
struct digest_demand {
  std::uint64_t applies_to = UINT64_MAX;
  bool wants_digest = false;      ///< of its present state, for its own first comparison
  bool is_requested = false;      ///< likewise, for that of another node
  duration cost_at_others{};      ///< the highest `digest_schedule::cost` of the other nodes
  std::uint64_t others_at = 0;    ///< newest index at which another node has begun a digest
  std::uint64_t meets_at = 0;     ///< see `witnesses::next_meeting`
  bool is_other_hashing = false;  ///< a replica that serves
};

/// L8: chooses the indexes of digests, so that all nodes hash the same states, and spend little time on it.
/// See docs/internals/replicated-log.md, "Digests".
///
/// The *cost* of a digest is the duration of the shorter of the last two, at the slowest node. A node hashes
/// - at a multiple of `digest_interval` whose level spans 10 costs, if its last digest ended 3 costs ago,
/// - at a snapshot, if its digests resume applying, and at most once in 10 costs,
/// - after 1 s without an entry, if its last digest ended 100 costs ago,
/// - when another node has begun a digest at the index where this one is idle,
/// - for the first comparison of another node.
/// The cost of a follower counts only at that follower.
/// The first digest after a start, load or recovery always blocks `apply`, since that state is unchecked.
class digest_schedule {
public:
  static constexpr duration long_digest = std::chrono::seconds{1};

  /// `is_hashing`: an earlier digest is still running.
  void note_applied(std::uint64_t index, bool is_hashing, const log_step& step) noexcept;
  /// A snapshot for other nodes begins. With a digest of the same index, its receiver needs to hash only once.
  void note_snapshot(std::uint64_t index, time_point now) noexcept;
  /// `resumes`: the machine has called `resume_applying`.
  void note_digest(duration took, bool resumes, time_point now) noexcept;
  /// Whether the state after `applied`, which has no digest yet, must be hashed now. `last`: the journal's end.
  [[nodiscard]] bool is_due(std::uint64_t applied, std::uint64_t last, const digest_demand& demand,
                            const log_step& step) noexcept;
  /// Returns the time that a digest takes here; 0 if that is negligible.
  [[nodiscard]] duration cost() const noexcept { return cost_; }
  /// Whether a digest delays the entries of this node noticeably.
  [[nodiscard]] bool pauses_entries() const noexcept { return !resumes_ && cost_ > duration{}; }

private:
  /// The newest multiple of `digest_interval` that the machine has reached between two digests.
  struct multiple {
    std::uint64_t index = 0;
    duration span{};  // since the previous multiple of at least its level
    duration rest{};  // since the end of the last digest
  };

  [[nodiscard]] bool has_turn(bool is_wanted, const digest_demand& demand, const log_step& step) noexcept;

  std::array<time_point, 32> passed_at_{};  // by level k: the last multiple of `digest_interval` * 2^k
  multiple reached_;
  std::uint64_t snapshot_index_ = 0;
  time_point snapshot_at_ = time_point::min();
  time_point applied_at_{};
  time_point ended_at_{};
  std::optional<duration> took_;
  duration cost_{};
  bool resumes_ = false;
  std::optional<time_point> waits_since_;  // for its turn
};

/// A running call of `state_machine::compute_digest`.
struct digest_call {
  std::uint64_t index = 0;
  time_point began_at{};
  time_point progressed_at{};
  bool resumes = false;       ///< the machine allows other calls beside it
  bool is_cancelled = false;  ///< its outcome is discarded
  std::string problem{};      ///< set while it makes no progress

  /// Call this while it runs beside other calls. `is_obsolete`: the state must be replaced or recovered.
  void supervise(bool is_obsolete, const log_step& step) {
    if (is_obsolete && !std::exchange(is_cancelled, true)) step.out.cancel_digest();
    if (!step.is_due(progressed_at + step.setup.config.snapshot_timeout)) return problem.clear();
    problem =
        "compute_digest has made no progress within snapshot_timeout. Until it returns, this state machine is not "
        "compared, and cannot load a snapshot or recover. If it hangs, restart this node. If it needs so long, "
        "call digest_context::report_progress";
  }
};

}  // namespace artillery::replication::machines
