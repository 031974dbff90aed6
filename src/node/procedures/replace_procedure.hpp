#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "node/node_step.hpp"
#include "node/procedures/machine_census.hpp"

namespace artillery::detail {

/// A call of `node::async_replace_node`.
struct replace_call {
  call_id call = 0;
  node_id gone;
  node_id by;
  duration timeout{};
};

/// Replaces nodes of the chain by other ones: first the vote, then the replica.
class replace_procedure {
public:
  void begin(const replace_call& call, time_point now);
  void on_reply(const node_reply& reply);
  void on_census(const node_reply& reply);
  void update(node_step& step, bool is_serving);

private:
  enum class stage : std::uint8_t { find_voter, change_voter, adopt_view, change_replicas, done };
  struct replacement {
    replace_call call;
    time_point until;  ///< of a stage that waits
    stage reached = stage::find_voter;
    std::uint64_t epoch = 0;  ///< of the view with the new voter
    std::optional<std::error_code> reply{};
    machine_census census{};
  };

  static void advance(replacement& one, node_step& step, bool is_serving);
  [[nodiscard]] static bool may_lose_log(replacement& one, node_step& step);
  static void replace_vote(replacement& one, node_step& step);
  static void replace_copy(replacement& one, node_step& step);
  static void end(replacement& one, std::error_code error, node_step& step);

  std::vector<replacement> replacements_;
};

}  // namespace artillery::detail
