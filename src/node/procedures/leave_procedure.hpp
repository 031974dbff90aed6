#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "node/life_cycle/copy_policy.hpp"
#include "node/node_step.hpp"
#include "node/procedures/peer_survey.hpp"

namespace artillery::detail {

/// Lets a node leave, but only after others have taken its place if the chain needs it. `may_release` decides that.
///
/// 1. While the chain needs the node and a successor exists, the node serves on, and has the successor admitted.
/// 2. It resigns from leading the replicated log, and asks the other replicas to drop it. The voters decide that, so
///    two replicas that leave at the same time cannot both rely on the other.
/// 3. If the majority needs its vote, it stays until the vote has followed the replica.
class leave_procedure {
public:
  /// Topic of the message that asks the replicas of a chain to drop the sender. The first release ignores it.
  static constexpr std::string_view topic = "artillery.leaving";

  void begin(call_id call, std::string reason, const leave_options& how, time_point now);
  /// Processes a message on `topic`. Returns true if its sender wants to leave, and false if it stays after all.
  [[nodiscard]] bool on_message(const membership::message& said);
  /// This node was restarted or is gone, so it no longer wants to leave.
  void forget(const node_id& other) { others_leaving_.erase(other); }
  /// The chain has dropped the replica here, which notifies the tail of this now.
  void on_replica_removed(time_point now);
  void on_reply(const node_reply& reply);
  /// Needs `node_facts::log` until the node is going.
  void update(node_step& step);

  [[nodiscard]] bool is_requested() const noexcept { return request_.has_value(); }
  /// Whether the node leaves now, and no longer waits for others.
  [[nodiscard]] bool is_going() const noexcept { return going_.has_value(); }
  [[nodiscard]] const std::set<node_id>& others_leaving() const noexcept { return others_leaving_; }
  /// Returns what the node waits for; empty if it does not wait.
  [[nodiscard]] std::string remark() const { return request_ && !going_ ? request_->remark : std::string{}; }

private:
  /// State that ends if the node stays after all.
  struct request {
    std::vector<call_id> calls;
    std::string reason;
    time_point since{};
    time_point until{};  ///< with the last copy, the node stays then; otherwise it goes
    bool is_forced = false;
    peer_survey survey;
    bool asks_all = false;  ///< also the nodes outside the view, since the chain needs a successor
    std::optional<peer_reports> reports;
    time_point asked_at{};  ///< for these reports
    time_point admits_at{};
    std::optional<time_point> resigned_at;
    std::optional<time_point> retired_at;
    time_point notifies_at{};
    std::set<node_id> notified;
    std::string remark;
    time_point logged_at{};
  };
  struct going {
    time_point until;          ///< the node ends then in any case
    time_point replica_until;  ///< the replica may still have to notify the tail
    bool has_left_cluster = false;
  };

  static std::optional<release_verdict> judge(request& own, node_step& step);
  void decide(request& own, node_step& step);
  [[nodiscard]] static bool resign(request& own, node_step& step);
  [[nodiscard]] static bool withdraw(request& own, node_step& step);
  static void keep_place(request& own, node_step& step);
  static void report_wait(request& own, std::string text, bool is_logged, node_step& step);
  void go(request& own, bool expects_drop, node_step& step);
  static void complete(request& own, std::error_code error, node_step& step);

  std::optional<request> request_;
  std::optional<going> going_;
  std::set<node_id> others_leaving_;
};

}  // namespace artillery::detail
