#pragma once

#include <chrono>
#include <optional>
#include <vector>

#include "node/survey/own_report.hpp"
#include "node/survey/peer_survey.hpp"

// How procedures use the node's `peer_survey`.
namespace artillery::detail {

/// Asks again and again. Each result is based on questions that were sent after the previous result, or after the first
/// `poll`. So a node that announces something before it asks is seen by every node that it does not see.
class survey_rounds {
public:
  static constexpr duration default_interval = std::chrono::milliseconds{200};

  survey_rounds() = default;
  /// `interval`: between the beginnings of two rounds.
  explicit survey_rounds(duration interval, survey_depth depth = survey_depth::reports) noexcept
      : interval_{interval}, depth_{depth} {}

  /// Returns the result of each round once, when each present node has answered or is silent.
  [[nodiscard]] std::optional<survey_result> poll(const std::vector<node_id>& nodes, node_step& step);
  /// Returns what the open round shows so far. Nodes that may still answer are silent in it.
  [[nodiscard]] survey_result so_far(const std::vector<node_id>& nodes, node_step& step) const;
  /// Abandons the open round. The next `poll` begins one at once.
  void restart() noexcept { *this = survey_rounds{interval_, depth_}; }

private:
  duration interval_ = default_interval;
  survey_depth depth_ = survey_depth::reports;
  std::optional<peer_survey::round> open_;
  time_point begun_at_ = time_point::min();
};

/// The survey of a call that ends in a step that cannot be undone. A node that has answered this call stays *silent*
/// when membership declares it failed, since a short outage would otherwise erase what the call has learned.
/// So a node is *gone* only if it has left, or has failed without ever answering this call.
class call_survey {
public:
  explicit call_survey(survey_depth depth = survey_depth::reports) noexcept
      : rounds_{survey_rounds::default_interval, depth} {}

  /// Returns the latest round that has ended, with the present report of this node. No value before the first one.
  [[nodiscard]] std::optional<survey_result> update(const std::vector<node_id>& nodes, node_step& step);
  /// Begins a round at once. Until it has ended, `is_current` is false.
  void ask_again(const std::vector<node_id>& nodes, node_step& step);
  [[nodiscard]] bool is_current() const noexcept { return is_current_; }
  /// Returns the last answers of the nodes that stay and can host.
  [[nodiscard]] peer_reports offers() const;
  /// Counts these as answers to this call. They are never fresh.
  void remember(peer_reports earlier) { answers_.merge(earlier); }

private:
  survey_rounds rounds_;
  std::optional<survey_result> latest_;
  peer_reports answers_;  ///< the last one of each node that has not left
  bool is_current_ = false;
};

/// Returns the nodes that may take a replica soon, although no answer of theirs says so: silent hosts, older releases,
/// and nodes that still look for the chain. `since`: when the call began.
[[nodiscard]] std::vector<node_id> newcomers_of(const survey_result& peers, time_point since, node_step& step);

}  // namespace artillery::detail
