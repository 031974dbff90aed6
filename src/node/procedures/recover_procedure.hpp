#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/node_step.hpp"
#include "node/procedures/force_procedure.hpp"
#include "node/procedures/succession.hpp"
#include "node/root_state.hpp"
#include "node/survey/survey_rounds.hpp"

namespace artillery::detail {

/// A call of `node::async_recover`, or a restart by `node::async_change_chain`.
struct recover_call {
  call_id call = 0;
  recover_options how{};
  std::optional<replication::view_change> restart{};  ///< if set, the call takes no other step than this one
};

/// The other parts of the core, as a recovery needs them.
struct recovery_parts {
  bool has_chain = false;       ///< the node uses a shared chain, or waits for that of its directory
  bool has_lost_data = false;   ///< see `loss_recovery::conflict`
  bool lacks_majority = false;  ///< by the diagnosis, which also knows the next voters of an unfinished hand-over
  force_procedure& force;
  succession& successor;
};

[[nodiscard]] std::string explain_failed_recovery(std::error_code error);

/// Compares the copies of all running nodes, chooses the step that ends the outage of the node's own chain, and takes
/// it.
class recover_procedure {
public:
  explicit recover_procedure(time_point started_at) noexcept : started_at_{started_at} {}

  void begin(const recover_call& call, time_point now);
  /// Ends a call without a result. A step that has begun continues.
  void cancel(call_id call);
  void on_reply(const node_reply& reply);
  /// Call it before the update of `force_procedure`.
  void update(node_step& step, const recovery_parts& parts);
  /// Adds the report to the results of `force_procedure`. Call it after that update.
  void complete_forces(node_step& step);

  /// Requests one attempt to restart or force the root here, with any data: a rebuild of the table replaces that.
  void revive_root() noexcept { revives_root_ = true; }
  [[nodiscard]] root_state update_root(node_step& step, const recovery_parts& parts, const chain_bootstrap& chain);

private:
  struct recovery {
    recover_call asked;
    time_point until;
    call_survey survey{survey_depth::with_copies};
    std::vector<node_id> awaited{};            ///< silent nodes that may have the best copy
    std::optional<recovery_report> report{};   ///< set once the step has begun
    std::optional<std::error_code> outcome{};  ///< of a step other than a force
  };

  [[nodiscard]] std::optional<call_result> advance(recovery& one, node_step& step, const recovery_parts& parts) const;
  [[nodiscard]] static std::optional<call_result> take_step(recovery& one, recovery_report report, node_step& step,
                                                            const recovery_parts& parts);

  time_point started_at_;
  std::vector<recovery> recoveries_;
  bool revives_root_ = false;
};

}  // namespace artillery::detail
