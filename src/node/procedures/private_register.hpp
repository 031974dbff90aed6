#pragma once

#include <optional>
#include <string>

#include "base/random.hpp"
#include "node/node_step.hpp"
#include "node/procedures/resized_chain_check.hpp"

namespace artillery::detail {

/// Founds the register of a lone node, and shares it at the first resize.
///
/// No other process takes part in a private register, so no promise has to survive a restart. The node founds it in
/// memory at each start, above the epochs of its log. It stores the vote before other nodes learn of the register.
class private_register {
public:
  private_register(random draws, time_point now) noexcept : random_{draws}, started_at_{now}, check_{now} {}

  /// `has_other_chain`: a member belongs to a shared chain. Returns true once if `expect` asks for a resize.
  [[nodiscard]] bool update(node_step& step, bool has_other_chain);
  void on_reply(const node_reply& reply);
  /// See `resized_chain_check`.
  [[nodiscard]] const std::optional<chain_conflict>& conflict() const noexcept { return check_.conflict(); }

private:
  void advise_on_expect(node_step& step);
  void found(node_step& step);
  void share(node_step& step);

  random random_;
  time_point started_at_;
  resized_chain_check check_;
  bool has_advised_ = false;
  bool is_founded_ = false;
  bool grows_ = false;
  std::optional<time_point> shares_at_ = time_point::min();  ///< none while an attempt is in progress
  std::optional<std::string> reply_;
  std::string problem_;  ///< of the last attempt
};

}  // namespace artillery::detail
