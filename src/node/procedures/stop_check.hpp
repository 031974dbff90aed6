#pragma once

#include <string>
#include <vector>

#include "node/node_step.hpp"
#include "node/procedures/peer_survey.hpp"

namespace artillery::detail {

/// Answers whether a node of the chain can be stopped: first by what this node knows, then by asking all nodes of the
/// chain. Membership takes a while to notice that one has ended.
class stop_check {
public:
  void begin(call_id call, duration timeout) { checks_.push_back({call, peer_survey{{.timeout = timeout}}}); }
  void on_reply(const node_reply& reply);
  [[nodiscard]] bool is_idle() const noexcept { return checks_.empty(); }
  /// `stop_remark`: as in the node's status.
  void update(node_step& step, const std::string& stop_remark);

private:
  struct check {
    call_id call = 0;
    peer_survey survey;
  };

  /// Returns true if the call was completed.
  [[nodiscard]] static bool advance(check& one, node_step& step, const std::string& stop_remark);

  std::vector<check> checks_;
};

}  // namespace artillery::detail
