#pragma once

#include "node/node_step.hpp"
#include "node/procedures/chain_bootstrap.hpp"
#include "node/procedures/force_procedure.hpp"
#include "node/root_state.hpp"

namespace artillery::detail {

/// The root's part in a rebuild of the table of views. One node revives the root with any data, since the rebuild
/// replaces that. If it had to force a new root, that supersedes the former one: see `succession`.
class root_recovery {
public:
  explicit root_recovery(time_point started_at) noexcept : started_at_{started_at} {}

  /// Requests one attempt to restart or force the root at this node.
  void revive() noexcept { revives_ = true; }
  /// `has_lost_data`: see `loss_recovery::conflict`. `is_detached`: see `succession`.
  void update(node_step& step, const chain_bootstrap& chain, bool has_lost_data, bool is_detached,
              force_procedure& force);
  void refuse() noexcept { state_.is_refused = true; }
  [[nodiscard]] const root_state& state() const noexcept { return state_; }

private:
  time_point started_at_;
  root_state state_;
  bool revives_ = false;
};

}  // namespace artillery::detail
