#pragma once

#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "node/node_step.hpp"
#include "node/survey/survey_rounds.hpp"

namespace artillery::detail {

/// Carries out `node::async_drain` with one chain. A successor gets a replica first. Then the view drops the node and
/// keeps it out, and its vote follows as that of any dismissed node.
class drain_procedure {
public:
  void begin(call_id call, const node_id& which, const drain_options& how, time_point now);
  void update(node_step& step, bool is_serving);

private:
  struct drain {
    call_id call = 0;
    node_id node;
    bool undoes = false;
    time_point since;
    time_point until;
    time_point requests_at{};
    call_survey survey{};
  };

  /// Returns the result once there is one.
  [[nodiscard]] static std::optional<call_result> advance(drain& one, node_step& step);
  [[nodiscard]] static std::optional<call_result> release(drain& one, const survey_result& peers, node_step& step);
  static void request(drain& one, const replication::view_change& what, node_step& step);

  std::vector<drain> drains_;
};

}  // namespace artillery::detail
