#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "node/life_cycle/leave_rule.hpp"
#include "node/node_step.hpp"
#include "node/survey/survey_rounds.hpp"

namespace artillery::detail {

/// What a leaving node knows at one moment.
struct leave_findings {
  survey_result peers;
  release_verdict verdict{};  ///< on its own chain
  chain_outlook outlook = chain_outlook::can_change;
  bool is_named = false;  ///< a replica makes this node a voter, which its own view does not show yet
};

/// Surveys the other nodes for one leave. They are asked after this node began to report its leave, so of two nodes
/// that leave, at least one knows of the other.
class leave_evidence {
public:
  /// `offers`: those of an earlier leave, after which the node has stayed.
  leave_evidence(time_point since, peer_reports offers);

  /// Returns no value until the nodes that matter have been asked.
  [[nodiscard]] std::optional<leave_findings> update(node_step& step);
  /// Returns whether the last findings are from a round that began in the present view. Otherwise it begins one.
  [[nodiscard]] bool confirm(node_step& step);
  /// The next `confirm` needs a new round in any case.
  void invalidate() noexcept { asked_in_.reset(); }
  [[nodiscard]] peer_reports offers() const { return survey_.offers(); }

private:
  /// Most leaves need no successor, and a large cluster has many members that could be none.
  enum class scope : std::uint8_t { view, widening, all_members };

  [[nodiscard]] std::vector<node_id> nodes_to_ask(const node_step& step) const;
  [[nodiscard]] release_verdict judge(const survey_result& peers, node_step& step) const;
  [[nodiscard]] chain_outlook outlook_of(const survey_result& peers, node_step& step);

  time_point since_;
  std::optional<time_point> stuck_since_;
  call_survey survey_;
  scope scope_;
  std::optional<std::uint64_t> asked_in_;  ///< epoch of the view in which the last `ask_again` was made
};

}  // namespace artillery::detail
