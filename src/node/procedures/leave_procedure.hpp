#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "node/node_step.hpp"
#include "node/procedures/departure.hpp"
#include "node/procedures/machine_census.hpp"

namespace artillery::detail {

/// Lets a node leave, but only after another one has the data that it holds. `departure` decides when that is.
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
  void on_census(const node_reply& reply);
  void update(node_step& step);

  [[nodiscard]] bool is_requested() const noexcept { return request_.has_value(); }
  /// Whether the node leaves now, and no longer waits for others.
  [[nodiscard]] bool is_going() const noexcept { return going_.has_value(); }
  /// Returns what the node waits for; empty if it does not wait.
  [[nodiscard]] std::string remark() const { return request_ && !going_ ? request_->remark : std::string{}; }

private:
  /// State that ends if the node stays after all.
  struct request {
    std::vector<call_id> calls;
    std::string reason;
    time_point until{};  ///< if it cannot leave by then, it stays
    bool is_forced = false;
    departure decision;
    bool has_log = false;  ///< the machine was complete; it may stall while others fetch its snapshot
    machine_census census;
    std::vector<node_id> notified;
    std::string remark;
    time_point logged_at{};
  };
  struct going {
    time_point until;          ///< the node ends then in any case
    time_point replica_until;  ///< the replica may still have to notify the tail
    bool has_left_cluster = false;
  };

  [[nodiscard]] departure_facts facts_of(const node_step& step) const;
  void decide(node_step& step);
  [[nodiscard]] std::vector<node_id> find_log_heirs(const departure_facts& facts, node_step& step);
  void wait_for_log(const std::vector<node_id>& heirs, node_step& step);
  void ask_to_be_dropped(const std::vector<node_id>& replicas, node_step& step);
  void report_wait(std::string text, bool is_logged, node_step& step);
  void abort_leave(node_step& step);
  void go(node_step& step);
  void complete(std::error_code error, node_step& step);

  std::optional<request> request_;
  std::optional<going> going_;
  std::set<node_id> others_leaving_;
};

}  // namespace artillery::detail
