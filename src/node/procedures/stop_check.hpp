#pragma once

#include <string>
#include <vector>

#include "node/node_step.hpp"
#include "node/survey/survey_rounds.hpp"

namespace artillery::detail {

/// Answers whether a node of the chain can be stopped: first by what this node knows, then by asking all nodes of the
/// chain. Membership takes a while to notice that one has ended.
class stop_check {
public:
  void begin(call_id call, duration timeout) { checks_.push_back({call, timeout}); }
  [[nodiscard]] bool is_idle() const noexcept { return checks_.empty(); }
  /// Since the last update.
  [[nodiscard]] bool has_new_call() const noexcept { return !checks_.empty() && !checks_.back().until; }
  /// `stop_remark`: as in the node's status. `awaits_links`: it lacks the result of `voter_links` so far.
  void update(node_step& step, const std::string& stop_remark, bool awaits_links = false);

private:
  struct check {
    call_id call = 0;
    duration timeout{};
    std::optional<time_point> until{};
    survey_rounds survey{};
    std::optional<survey_result> latest{};
  };

  /// Returns true if the call was completed.
  [[nodiscard]] static bool advance(check& one, node_step& step, const std::string& stop_remark, bool awaits_links);

  std::vector<check> checks_;
};

}  // namespace artillery::detail
