#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/procedures/resize_checks.hpp"

namespace artillery::detail {

/// Carries out the calls that resize a chain or wait until it has settled, at any node. It only stores the size: the
/// tail admits new replicas, and the head moves the votes and runs the `shrink_procedure`.
class resize_procedure {
public:
  void begin(const resize_call& call) { calls_.push_back({call, stage::check}); }
  /// `size`, `keep`: those of an earlier call, which the chain must still have at the end. 0: any size.
  void begin_wait(call_id call, duration timeout, std::size_t size = 0, std::vector<node_id> keep = {}) {
    calls_.push_back({{call, size, {.timeout = timeout, .keep = std::move(keep)}}, stage::wait});
  }
  /// Asks the replicas of the root whether it still has this size, and keeps these nodes. If not, the call ends with
  /// `busy`.
  void begin_confirm(call_id call, duration timeout, std::size_t size, std::vector<node_id> keep) {
    calls_.push_back({{call, size, {.timeout = timeout, .keep = std::move(keep)}}, stage::confirm});
  }
  /// Ends a call without a result.
  void cancel(call_id call);
  /// Stores this size as soon as the chain serves, unless it has one. It does not check for available nodes.
  void request(std::size_t size) noexcept { requested_ = size; }
  void on_reply(const node_reply& reply);
  void update(node_step& step, bool is_serving);

private:
  enum class stage : std::uint8_t { check, write, wait, confirm, done };
  struct open_call {
    resize_call asked;
    stage reached;
    std::optional<time_point> until{};
    survey_rounds survey{};
    std::size_t rounds = 0;
    replication::chain_size next{};
    std::optional<std::error_code> written{};
    resize_result result{};
  };

  static void advance(open_call& one, node_step& step, bool is_serving);
  static void check(open_call& one, node_step& step);
  static void end_write(open_call& one, std::error_code error, node_step& step);
  static void confirm(open_call& one, node_step& step);
  static void wait(open_call& one, node_step& step);
  static void end(open_call& one, std::error_code error, std::string reason, node_step& step);

  std::vector<open_call> calls_;
  std::size_t requested_ = 0;
  time_point requests_at_{};
};

}  // namespace artillery::detail
