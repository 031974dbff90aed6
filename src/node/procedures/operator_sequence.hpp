#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "node/node_step.hpp"
#include "node/procedures/drain_procedure.hpp"
#include "node/procedures/resize_procedure.hpp"
#include "node/procedures/stop_check.hpp"

namespace artillery::detail {

/// The procedures that take the steps of a call in the root.
struct root_procedures {
  drain_procedure& drain;
  resize_procedure& resize;
  stop_check& stops;
};

/// Takes an operator's call through the shards and their root. The order of the stages is a safety rule: see `after`.
class operator_sequence {
public:
  void drain(call_id call, const node_id& which, const drain_options& how);
  void recover(call_id call, const recover_options& how);
  void check_stop(call_id call, duration timeout);
  void resize(const resize_call& asked);
  void wait_settled(call_id call, duration timeout);
  /// Ends a call without a result.
  void cancel(call_id call);
  void on_shards_result(call_result result) { of_shards_.push_back(std::move(result)); }

  [[nodiscard]] bool is_idle() const noexcept { return calls_.empty(); }
  /// Call it before the root's procedures. Needs `node_facts::chains`.
  void begin_stages(node_step& step, const root_procedures& root);
  /// Takes the results of the root's procedures out of the step. Call it after them.
  void take_results(node_step& step);

private:
  enum class stage : std::uint8_t {
    drain_shards,
    undrain_root,
    recover_shards,
    check_shards,
    check_root,
    check_resize,
    resize_root,
    resize_shards,
    confirm_root,
    await_shards,
    await_root,
    recheck_shards,
    done
  };

  struct open_call {
    call_id call = 0;
    stage reached = stage::done;
    duration timeout{};
    node_id node{};  ///< to drain
    bool undoes = false;
    recover_options recovery{};
    std::size_t size = 0;  ///< of a resize; 0: the call only waits
    resize_options how{};

    std::optional<time_point> until{};
    std::optional<time_point> begins_at = time_point::min();  ///< not set while the stage runs
    std::size_t root_size = 0;                                ///< that this call has stored
    call_result result{};
  };

  static void begin_stage(open_call& one, node_step& step, const root_procedures& root);
  /// Returns false if no call awaits this result.
  bool end_stage(const call_result& result, node_step& step);
  [[nodiscard]] static stage after(const open_call& one, const node_settings& settings) noexcept;
  static void note_result(open_call& one, const call_result& result, const node_settings& settings);
  [[nodiscard]] static bool keeps_waiting(open_call& one, const call_result& result, node_step& step);

  std::vector<open_call> calls_;
  std::vector<call_result> of_shards_;  ///< since the last update
};

}  // namespace artillery::detail
