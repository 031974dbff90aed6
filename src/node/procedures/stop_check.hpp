#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/node_step.hpp"
#include "node/procedures/chain_answers.hpp"

namespace artillery::detail {

/// Answers whether a node of the chain can be stopped: first by what this node knows, then by asking all nodes of the
/// chain.
class stop_check {
public:
  void begin(call_id call, duration timeout) { checks_.push_back({call, timeout}); }
  void on_reply(node_reply reply);
  [[nodiscard]] bool is_idle() const noexcept { return checks_.empty(); }
  /// `stop_remark`: as in the node's status.
  void update(node_step& step, const std::string& stop_remark);

private:
  struct check {
    call_id call = 0;
    duration timeout{};
    std::optional<chain_answers> answers{};  ///< set once the nodes were asked
    std::optional<node_reply> reply{};
    bool has_asked_for_logs = false;
  };

  /// Returns true if the call was completed.
  [[nodiscard]] static bool advance(check& one, node_step& step, const std::string& stop_remark);

  std::vector<check> checks_;
};

}  // namespace artillery::detail
