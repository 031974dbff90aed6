#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "node/diagnosis/replica_answer.hpp"
#include "node/node_step.hpp"
#include "replication/interface/slowness.hpp"

namespace artillery::detail {

/// Asks the nodes of the chain for their figures, and logs which of them are slow. It asks when the user calls, and at
/// intervals while there is a sign of a slow machine. At other times it sends nothing, and has no timer.
class replica_survey {
public:
  /// Calls within this time share the figures.
  static constexpr duration shared_for = std::chrono::milliseconds{500};
  static constexpr duration kept_for = std::chrono::seconds{5};
  static constexpr duration interval = std::chrono::seconds{2};
  /// Surveys continue for this long after a sign of a slow machine.
  static constexpr duration watched_for = std::chrono::seconds{10};

  [[nodiscard]] static duration longest_round_trip(const std::vector<node_id>& asked, const node_facts& facts);
  /// Returns how long a survey waits for these members.
  [[nodiscard]] static duration timeout_for(const std::vector<node_id>& asked, const node_facts& facts);

  void begin(call_id call) {
    calls_.push_back(call);
    has_new_call_ = true;
  }
  void on_event(const replication::event& what, time_point now);
  void on_reply(node_reply reply) { reply_ = std::move(reply); }
  /// With `holds_calls`, no call is completed yet.
  void update(node_step& step, bool holds_calls = false);

  [[nodiscard]] bool has_calls() const noexcept { return !calls_.empty(); }
  /// See `node_status::replicas`.
  [[nodiscard]] const std::vector<replica_figures>& figures() const noexcept { return figures_; }

private:
  [[nodiscard]] bool is_due(node_step& step) const;
  void ask(node_step& step);
  void conclude(node_step& step);
  void log_changes(node_step& step);

  std::vector<call_id> calls_;
  bool has_new_call_ = false;
  std::optional<replication::view> asked_;  ///< the chain of the survey in progress
  std::map<node_id, replica_answer> answers_;
  std::optional<node_reply> reply_;

  std::vector<replica_figures> figures_;
  std::uint64_t epoch_ = 0;  ///< of `figures_`
  time_point concluded_at_{};
  time_point watches_until_{};
  replication::slow_periods slow_disks_;
  replication::slow_periods slow_nodes_;  ///< for any cause
};

}  // namespace artillery::detail
