#pragma once

#include <cstdint>
#include <optional>

#include "log/log_effects.hpp"
#include "log/peers/peer_reports.hpp"

namespace artillery::replication::machines {

struct snapshot_need {
  std::uint64_t lowest = 0;  ///< the index that the snapshot must include; 0 if none is needed now
  node_id leader{};          ///< is asked last to write one, since all writes wait for its state machine
};

/// Chooses the node that is asked for a snapshot. Snapshots of different nodes differ, so a transfer waits for its
/// donor for about as long as a new one would take. A receiver prefers the node that offers the snapshot of which it
/// has a part, and then any node with a stored snapshot. It leaves a donor at once if the donor's log has started, and
/// reports another snapshot or none.
class donor_choice {
public:
  /// Call this while no request is in flight. `part`: what has arrived; its size is 0 if there is nothing.
  void update(const snapshot_need& need, const partial_snapshot& part, const peer_reports& peers, const log_step& step);

  void note_piece(bool is_first, time_point now) noexcept;
  /// The donor writes a snapshot, or serves other nodes first.
  void note_preparing() noexcept;
  /// The donor has not answered, or cannot serve yet.
  void note_failure(time_point now) noexcept;
  /// The donor has reported that it lacks the snapshot of the part.
  void note_part_gone() noexcept;
  /// Continues with another node. `offers_snapshot`: this one has a snapshot, but has not sent it.
  void leave(bool offers_snapshot) noexcept;

  [[nodiscard]] const std::optional<member>& donor() const noexcept { return donor_; }
  /// Whether it has a donor, or waits for that of the part although another node could send a snapshot.
  [[nodiscard]] bool has_prospect() const noexcept { return donor_ || is_searching_; }
  [[nodiscard]] bool is_part_gone() const noexcept { return is_part_gone_; }
  /// Whether it has waited for the donor of the part for some seconds.
  [[nodiscard]] bool is_interrupted(const log_step& step) const noexcept;

private:
  [[nodiscard]] duration wait_for(const partial_snapshot& part, const log_setup& setup) const noexcept;
  [[nodiscard]] bool searches(const partial_snapshot& part, const peer_reports& peers, const log_step& step);
  void choose(const member& next) noexcept;

  std::optional<member> donor_;
  node_id former_;
  bool has_part_ = false;  // `donor_` had the snapshot of the part
  bool is_part_gone_ = false;
  bool has_waited_ = false;  // for the donor of the part, in vain
  bool is_searching_ = false;
  bool prefers_stored_ = true;  // false after a node has not sent the snapshot that it reports
  std::uint32_t failures_ = 0;
  std::optional<time_point> waits_since_;
  std::optional<time_point> last_piece_at_;  // while pieces arrive
  duration spent_{};                         // on the part, in this process
};

}  // namespace artillery::replication::machines
