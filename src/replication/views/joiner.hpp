#pragma once

#include <cstdint>
#include <optional>

#include "base/state_hash.hpp"
#include "replication/chain/link_table.hpp"
#include "replication/chain/placement.hpp"
#include "replication/replica_step.hpp"
#include "replication/views/health_monitor.hpp"

namespace artillery::replication {

/// Whom a node outside the chain asks to let it join, and which of two processes with one node id gives way (R3).
class joiner {
public:
  void begin_epoch() noexcept;
  void forget_view() noexcept;

  /// Decides what becomes of a node that is no replica of the view in force. Returns whom it connects to, if anyone.
  [[nodiscard]] const member* begin(bool was_listed, bool is_first_view, placement& place, const replica_step& step);
  /// Chooses where a node that asks to join connects next. If it cannot reach the tail, it tries the other replicas in
  /// turn. They learn that the node can be reached, and that the tail may have failed. `preferred` may be null.
  [[nodiscard]] endpoint next_target(const member* preferred, const placement& place);
  /// This process has answered a hello, with whatever status.
  void note_answer(const replica_id& by, placement& place, const replica_step& step);
  /// An attempt got no answer. Returns whether the other process of this node now counts as gone.
  [[nodiscard]] bool gives_up_on_rival(placement& place, const replica_step& step);
  /// Returns whether a peer that asks to join is a later process with this node's id. The later one stays, unless the
  /// data would be lost with the earlier one.
  [[nodiscard]] bool meets_rival(const hello& peer, health_monitor& health, const link_table& links,
                                 const replica_step& step);

  void hash(detail::state_hash& into, const placement& place) const;

private:
  void end_rivalry(bool is_there, placement& place, const replica_step& step);
  void report_contest(const replica_id& with, const replica_step& step);

  std::uint32_t attempts_ = 0;        // to reach the tail since it last answered
  std::optional<endpoint> rival_at_;  // address of another process of this node, while this one probes it
  std::uint64_t settled_in_ = 0;      // the epoch in which the other process of this node was found to be gone
  bool told_contested_ = false;       // `node_id_contested` was reported in this epoch
};

}  // namespace artillery::replication
