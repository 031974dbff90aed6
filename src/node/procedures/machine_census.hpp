#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/node_step.hpp"

namespace artillery::detail {

/// Asks nodes at intervals whether they have a complete copy of the replicated log, and will keep it. A node that wants
/// to leave does not count. So two nodes that leave at the same time do not rely on each other.
class machine_census {
public:
  /// Payload of the question. Its topic is `node_config::ping_topic`.
  static constexpr std::string_view question = "machine";
  [[nodiscard]] static std::string_view answer_of(const replication::replica_status& here, bool leaves) noexcept;

  /// Asks these other nodes, unless it did so a moment ago.
  void poll(const std::vector<node_id>& nodes, ticket reply, node_step& step);
  void on_reply(const node_reply& reply);

  [[nodiscard]] bool has_reply() const noexcept { return has_reply_; }
  // These are false for a node that did not answer the last question.
  [[nodiscard]] bool keeps_log(const node_id& who) const;
  [[nodiscard]] bool lacks_log(const node_id& who) const;
  /// Whether its files are a complete copy, but it runs no log now.
  [[nodiscard]] bool has_stopped_log(const node_id& who) const;
  [[nodiscard]] bool is_leaving(const node_id& who) const;

private:
  [[nodiscard]] bool has_answered(const node_id& who, std::string_view text) const;

  std::vector<std::pair<node_id, std::string>> answers_;
  time_point asks_at_{};
  bool is_asking_ = false;
  bool has_reply_ = false;
};

}  // namespace artillery::detail
