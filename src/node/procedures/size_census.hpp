#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/node_step.hpp"

namespace artillery::detail {

/// What a node reports for a resize.
struct size_answer {
  bool is_older = false;  ///< its release cannot resize; the other members are unknown
  size_record known{};
  std::uint64_t epoch = 0;  ///< in which it is a replica without an uncommitted size; otherwise 0
  std::size_t replicas_min = 1;
  bool can_host = false;  ///< it can have a replica, and does not leave
  bool is_sound = false;  ///< its disk and its store work
  bool is_durable = false;
  bool has_log = false;  ///< it has a complete copy of the replicated log
  std::string pending{};
};

[[nodiscard]] size_answer size_answer_of(const node_step& step);
[[nodiscard]] bytes encode_size_answer(const size_answer& answer);
[[nodiscard]] std::optional<size_answer> decode_size_answer(std::string_view text);

using size_answers = std::map<node_id, size_answer>;

/// Asks nodes at intervals for their `size_answer`.
class size_census {
public:
  /// Payload of the question. Its topic is `node_config::ping_topic`.
  static constexpr std::string_view question = "size";

  /// Asks those of the nodes that are present. Returns the answers of each round once, including that of this node.
  [[nodiscard]] std::optional<size_answers> poll(std::vector<node_id> nodes, ticket reply, node_step& step);
  void on_reply(const node_reply& reply);

private:
  std::optional<size_answers> answers_;
  time_point asked_at_ = time_point::min();
  bool is_asking_ = false;
};

/// Returns the nodes of all replicas, learners and voters.
[[nodiscard]] std::vector<node_id> nodes_in_view(const replication::view& chain);
/// Names a replica that has not confirmed the view and the size of this step. Empty if all have, except older releases.
[[nodiscard]] std::string explain_unconfirmed(const size_answers& answers, const node_step& step);

}  // namespace artillery::detail
