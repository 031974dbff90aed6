#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "base/random.hpp"
#include "node/node_step.hpp"
#include "node/survey/survey_rounds.hpp"

namespace artillery::detail {

/// Founds the register of a lone node, and shares it at the first resize.
///
/// No other process takes part in a private register, so no promise has to survive a restart. The node founds it in
/// memory at each start, above the epochs of its log. It stores the vote before other nodes learn of the register.
class private_register {
public:
  private_register(random draws, time_point now) noexcept : random_{draws}, started_at_{now} {}

  /// `has_other_chain`: a member belongs to a shared chain. Returns true once if `expect` asks for a resize.
  [[nodiscard]] bool update(node_step& step, bool has_other_chain);
  void on_reply(const node_reply& reply);
  /// Set if a shared chain supersedes the private one, which then serves nothing until the node restarts.
  [[nodiscard]] const std::optional<chain_conflict>& conflict() const noexcept { return conflict_; }

private:
  void advise_on_expect(node_step& step);
  /// Returns whether the node may begin its private chain now.
  [[nodiscard]] bool check_shared_chains(node_step& step);
  void found(node_step& step);
  void share(node_step& step);

  random random_;
  time_point started_at_;
  survey_rounds survey_{std::chrono::seconds{1}};
  std::optional<time_point> met_at_;  ///< of the first reports from a shared chain
  std::optional<chain_conflict> conflict_;
  bool has_advised_ = false;
  bool is_founded_ = false;
  bool grows_ = false;
  std::optional<time_point> shares_at_ = time_point::min();  ///< none while an attempt is in progress
  std::optional<std::string> reply_;
  std::string problem_;  ///< of the last attempt
};

}  // namespace artillery::detail
