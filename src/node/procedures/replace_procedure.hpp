#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "node/node_step.hpp"
#include "node/survey/survey_rounds.hpp"

namespace artillery::detail {

/// A call of `node::async_replace_node`.
struct replace_call {
  call_id call = 0;
  node_id gone;
  node_id by;
  duration timeout{};
};

/// Replaces nodes of the chain by other ones: the new node gets a replica, then the vote, and then the old node
/// becomes a spare.
class replace_procedure {
public:
  void begin(const replace_call& call, time_point now);
  void on_reply(const node_reply& reply);
  /// Takes a message with the topic `tail_request_topic`.
  void on_request(const membership::message& request) { requests_.push_back(request); }
  void update(node_step& step, bool is_serving);

private:
  enum class stage : std::uint8_t { prepare, change_voter, adopt_view, remove_replica, readmit, done };
  struct replacement {
    replace_call call;
    time_point until;  ///< of a stage that waits
    stage reached = stage::prepare;
    std::uint64_t epoch = 0;  ///< of the view with the new voter
    std::optional<std::error_code> reply{};
    call_survey survey{};
    time_point retry_at{};
    bool had_replica = false;  ///< of `call.gone`, which may withdraw as soon as its vote has moved
    bool is_removed = false;   ///< this call has asked for its removal
  };

  void note_heirs(const node_step& step);
  static void advance(replacement& one, node_step& step, bool is_serving);
  static void prepare(replacement& one, node_step& step);
  [[nodiscard]] static bool may_lose_copy(replacement& one, node_step& step);
  static void replace_vote(replacement& one, const replication::member& by, node_step& step);
  static void remove_replica(replacement& one, node_step& step);
  static void readmit(replacement& one, node_step& step);
  [[nodiscard]] static bool is_attempt_due(replacement& one, node_step& step);
  static void end(replacement& one, std::error_code error, node_step& step);

  std::vector<replacement> replacements_;
  std::vector<membership::message> requests_;
  std::vector<replication::member> voters_;  ///< of the last update
  std::map<node_id, node_id> heirs_;         ///< by former voter: the node that has its vote
};

}  // namespace artillery::detail
