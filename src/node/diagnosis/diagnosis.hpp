#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "node/node_step.hpp"
#include "node/procedures/chain_bootstrap.hpp"

namespace artillery::detail {

/// What the procedures of a node have found in one update.
struct procedure_results {
  const chain_bootstrap& bootstrap;
  const std::string& former_cluster;
  const std::optional<chain_conflict>& refused_founding;
  const std::optional<chain_conflict>& lost_data;
  const std::optional<chain_conflict>& shared_id;
  bool is_serving;
  bool is_returning;  ///< see `loss_recovery::is_returning`
  const std::vector<std::string>& slow_machines;
};

/// Determines the state of a node's chain, and what the node waits for. Reports each problem once when it begins, and
/// once when it ends.
class diagnosis {
public:
  void update(const procedure_results& found, node_step& step);

  [[nodiscard]] chain_state state() const noexcept { return state_; }
  /// See `node_status::chain_remark`.
  [[nodiscard]] const std::string& remark() const noexcept { return remark_; }
  /// The kind of problem that `remark` describes.
  [[nodiscard]] finding_code code() const noexcept { return code_; }

private:
  void report_conflict(const std::optional<chain_conflict>& conflict, const procedure_results& found, node_step& step);
  void report_other_expectations(const chain_bootstrap& bootstrap, node_step& step);
  void report_lost_majority(const chain_bootstrap& bootstrap, node_step& step);
  void report_private_chain(node_step& step);
  void report_waiting(const procedure_results& found, node_step& step);
  [[nodiscard]] std::string remark_of(const procedure_results& found, const node_step& step) const;
  [[nodiscard]] finding_code code_of(const procedure_results& found, const node_step& step) const;

  chain_state state_ = chain_state::waiting;
  std::string remark_;
  finding_code code_ = finding_code::no_chain;
  std::optional<chain_conflict> conflict_;
  bool refuses_calls_ = false;
  std::string other_expectations_;
  std::optional<time_point> started_at_;  ///< time of the first update
  std::string lost_majority_;             ///< empty: the majority of the voters is present
  bool has_logged_missing_log_ = false;
  bool has_private_chain_ = false;
  std::string waits_for_;                    ///< empty: nothing, or something that was logged otherwise
  std::optional<time_point> logs_waits_at_;  ///< none: it was logged
  bool has_logged_problem_ = false;          ///< the log says that the chain cannot be used
};

}  // namespace artillery::detail
