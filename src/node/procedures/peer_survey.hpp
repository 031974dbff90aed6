#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "node/life_cycle/peer_report.hpp"
#include "node/node_step.hpp"

namespace artillery::detail {

struct survey_options {
  duration interval = std::chrono::milliseconds{200};  ///< between the beginnings of two rounds
  duration timeout = std::chrono::seconds{1};
  /// If set, older releases are also asked this question on `node_config::copy_topic`.
  std::string_view copy_question{};
};

/// Asks nodes in rounds for their `peer_report`. It completes the reports of older releases by asking them their own
/// questions, so that all procedures work during an upgrade.
class peer_survey {
public:
  /// Payload of the question. Its topic is `node_config::ping_topic`.
  static constexpr std::string_view question = "size";
  /// For `survey_options::copy_question`. Only nodes with a copy answer the first one. The second yields no epoch.
  static constexpr std::string_view position_question = "version";
  static constexpr std::string_view absence_question = "epoch";

  peer_survey() = default;
  explicit peer_survey(const survey_options& how) noexcept : how_{how} {}

  /// Asks those of the nodes that are present. Returns the reports of each round once, including that of this node.
  [[nodiscard]] std::optional<peer_reports> poll(const std::vector<node_id>& nodes, ticket reply, node_step& step);
  void on_reply(const node_reply& reply);
  /// When the last round began.
  [[nodiscard]] time_point asked_at() const noexcept { return asked_at_; }
  /// Why the last round could not be sent.
  [[nodiscard]] std::error_code error() const noexcept { return error_; }

private:
  void ask(ticket::question what, std::vector<node_id> nodes, ticket reply, node_step& step);
  void ask_older_releases(ticket reply, node_step& step);

  survey_options how_;
  std::optional<peer_reports> reports_;  ///< of the present round
  std::vector<node_reply> older_replies_;
  bool has_asked_older_ = false;
  std::size_t open_queries_ = 0;
  time_point asked_at_ = time_point::min();
  std::error_code error_;
};

[[nodiscard]] peer_report own_report(const node_step& step);
/// Returns the answer to the question of a survey, also to those of older releases. No value for any other payload.
[[nodiscard]] std::optional<bytes> answer_survey(std::string_view payload, const node_step& step);
/// Returns the answer on `node_config::copy_topic`, which programs and older releases ask. No value for silence.
[[nodiscard]] std::optional<std::string> answer_on_copy(std::string_view payload,
                                                        const replication::replica_status& here);
/// Returns the nodes of all replicas, learners and voters.
[[nodiscard]] std::vector<node_id> nodes_in_view(const replication::view& chain);
/// Names a replica that has not confirmed the view and the size of this step. Empty if all have, except older releases.
[[nodiscard]] std::string explain_unconfirmed(const peer_reports& reports, const node_step& step);
/// Names a replica that has answered, but is no complete copy. Empty if there is none.
[[nodiscard]] std::string explain_incomplete(const peer_reports& reports, const node_step& step);

}  // namespace artillery::detail
