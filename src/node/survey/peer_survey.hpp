#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "node/life_cycle/peer_report.hpp"
#include "node/node_step.hpp"

namespace artillery::detail {

/// Releases up to 0.4 report how far their copies reach only on request, which may take a timeout.
enum class survey_depth : std::uint8_t { reports, with_copies };

/// The one survey of a node: it asks other nodes for their `peer_report`. Procedures use it through `survey_rounds`.
///
/// All questions of one update form a *round*. Each node answers or falls silent by itself, so a slow node delays only
/// the procedures that need it. Older releases get further questions, so that all procedures work during an upgrade.
class peer_survey {
public:
  using round = std::uint64_t;

  /// A node is silent if it has not answered a question within this time.
  static constexpr duration timeout = std::chrono::seconds{1};
  /// No result is based on an older question, as after a pause of this process. An older release may take five.
  static constexpr duration age_max = 6 * timeout;

  void on_reply(node_reply reply) { replies_.push_back(std::move(reply)); }

  /// Call it before the procedures.
  void take_replies(const node_step& step);
  /// Returns the round of the questions that this update will send.
  [[nodiscard]] round next_round() const noexcept { return next_round_; }
  /// Asks the present nodes that have not been asked since the round `from`. Those that may still answer are `silent`
  /// in the result, and make `is_complete` false.
  struct progress {
    survey_result so_far;
    bool is_complete = true;
  };
  [[nodiscard]] progress ask(const std::vector<node_id>& nodes, round from, survey_depth depth, const node_step& step);
  /// Call it after the procedures.
  void send_questions(node_step& step);

private:
  /// The questions of one round to one node.
  struct inquiry {
    node_id node;
    round begun_in = 0;
    survey_depth depth = survey_depth::reports;
    ticket::question asks = ticket::question::report;
    std::uint64_t query = 0;  ///< that carries the present question; 0: it is not sent yet
    peer_report report{};
  };
  struct outcome {
    round begun_in = 0;
    survey_depth depth = survey_depth::reports;
    time_point ended_at;
    std::optional<peer_report> report;  ///< not set: the node was silent
  };

  /// Returns false if the inquiry has ended.
  [[nodiscard]] bool advance(inquiry& one, const node_reply& reply, const node_step& step);
  void end(const inquiry& one, std::optional<peer_report> report, time_point now);
  void send(ticket::question what, node_step& step);

  round next_round_ = 1;
  std::uint64_t last_query_ = 0;
  std::vector<inquiry> inquiries_;
  std::map<node_id, outcome> outcomes_;  ///< of each node's latest round that has ended
  std::vector<node_reply> replies_;      ///< since the last update
};

}  // namespace artillery::detail
