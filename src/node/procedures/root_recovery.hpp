#pragma once

#include <cstdint>
#include <optional>
#include <system_error>

#include "node/node_step.hpp"
#include "node/procedures/chain_bootstrap.hpp"
#include "node/procedures/force_procedure.hpp"
#include "node/root_state.hpp"

namespace artillery::detail {

/// The root's part in a rebuild of the table of views. One node revives the root with any data, since the rebuild
/// replaces that. If it had to force a new root, the other nodes leave the former one.
class root_recovery {
public:
  explicit root_recovery(time_point started_at) noexcept : started_at_{started_at} {}

  /// Requests one attempt to restart or force the root at this node.
  void revive() noexcept { revives_ = true; }
  /// `has_lost_data`: see `loss_recovery::conflict`.
  void update(node_step& step, const chain_bootstrap& chain, bool has_lost_data, force_procedure& force);
  /// Leaves the root if other nodes have rebuilt this node's `table` in another one. Returns the genesis of that root
  /// once, when this node may join it.
  [[nodiscard]] std::optional<std::uint64_t> leave_if_replaced(node_step& step, const chain_bootstrap& chain,
                                                               std::uint64_t table);
  void on_reply(const node_reply& reply) noexcept { store_result_ = reply.error; }

  /// Whether the node must use no root for now.
  [[nodiscard]] bool is_leaving() const noexcept { return next_root_ != 0; }
  void refuse() noexcept { state_.is_refused = true; }
  [[nodiscard]] const root_state& state() const noexcept { return state_; }

private:
  [[nodiscard]] bool store_next_root(node_step& step);

  time_point started_at_;
  root_state state_;
  bool revives_ = false;
  std::uint64_t next_root_ = 0;
  std::optional<time_point> stores_at_;  // no value while `next_root_` is being written
  std::optional<std::error_code> store_result_;
};

}  // namespace artillery::detail
