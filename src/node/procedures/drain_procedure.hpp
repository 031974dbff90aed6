#pragma once

#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "node/node_step.hpp"
#include "node/procedures/peer_survey.hpp"

namespace artillery::detail {

/// Carries out `node::async_drain` with one chain. A successor gets a replica first. Then the view drops the node and
/// keeps it out, and its vote follows as that of any dismissed node.
class drain_procedure {
public:
  void begin(call_id call, const node_id& which, const drain_options& how, time_point now);
  void on_reply(const node_reply& reply);
  void update(node_step& step, bool is_serving);

private:
  struct drain {
    call_id call = 0;
    node_id node;
    bool undoes = false;
    time_point since;
    time_point until;
    time_point requests_at{};
    peer_survey survey{};
    std::optional<peer_reports> reports{};
  };

  /// Returns the result once there is one.
  [[nodiscard]] static std::optional<call_result> advance(drain& one, node_step& step);
  [[nodiscard]] static std::optional<call_result> release(drain& one, const peer_reports& reports, node_step& step);
  static void request(drain& one, const replication::view_change& what, node_step& step);

  std::vector<drain> drains_;
};

}  // namespace artillery::detail
