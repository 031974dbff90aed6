#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/leave/leave_evidence.hpp"
#include "node/leave/withdrawal.hpp"
#include "node/node_step.hpp"

namespace artillery::detail {

/// Carries out `node::async_leave`. `next_leave_step` decides in each update, for the node's own chain and its shards.
class leave_procedure {
public:
  void begin(call_id call, std::string reason, const leave_options& how, time_point now);
  void on_departure(departure_report report);
  /// The chain has dropped the replica here, which notifies the tail of this now.
  void on_replica_removed(time_point now);
  /// The other members have been notified.
  void on_reply() noexcept;
  /// Needs `node_facts::log` until the node is going.
  void update(node_step& step);

  [[nodiscard]] bool is_requested() const noexcept { return request_.has_value(); }
  [[nodiscard]] bool is_waiting() const noexcept { return request_ && request_->reached == stage::waits; }
  /// Whether the node leaves now, and no longer waits for others.
  [[nodiscard]] bool is_going() const noexcept { return request_ && request_->reached == stage::goes; }
  /// Returns what the node waits for; empty if it does not wait.
  [[nodiscard]] std::string remark() const { return request_ ? request_->remark : std::string{}; }

private:
  /// Only the last one cannot be undone.
  enum class stage : std::uint8_t {
    asks,       ///< the first survey has not ended
    waits,      ///< the node serves, while others take its vote and its copies
    withdraws,  ///< it gives up its places, and asks once more
    goes        ///< it has left the cluster, and its replica may still have to notify the tail
  };

  /// All calls of one leave. It ends if the node stays after all.
  struct request {
    request(time_point now, const peer_reports& offers) : since{now}, evidence{now, offers} {}

    std::vector<call_id> calls;
    std::string reason;
    leave_manner manner = leave_manner::careful;
    time_point since;
    time_point until{};  ///< the latest timeout of the calls
    stage reached = stage::asks;
    leave_evidence evidence;
    release_verdict verdict;  ///< the last one, which a later force does not renew
    withdrawal place;
    std::optional<leave_notice> notice;  ///< the last one to the shards
    std::optional<departure_report> shards;
    time_point admits_at{};
    std::string remark;
    time_point logged_at{};

    // --- from `stage::goes` on ---
    time_point ends_at{};  ///< in any case
    time_point replica_until{};
    bool has_left_cluster = false;
  };

  void decide(request& own, node_step& step);
  [[nodiscard]] static std::optional<departure_report> ask_shards(request& own, const leave_findings& found,
                                                                  node_step& step);
  static void wait(request& own, leave_step next, const leave_findings& found, node_step& step);
  [[nodiscard]] static bool withdraw(request& own, const leave_findings& found, node_step& step);
  static void go(request& own, const std::string& lack_of_shards, node_step& step);
  static void report_wait(request& own, std::string text, node_step& step);
  void stay(const std::string& remark, node_step& step);
  static void complete(request& own, std::error_code error, node_step& step);

  std::optional<request> request_;
  /// Of the last leave that has failed. They stand for the next one: a retry during an outage must not lose the data.
  peer_reports offers_;
};

}  // namespace artillery::detail
