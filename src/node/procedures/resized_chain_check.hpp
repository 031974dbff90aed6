#pragma once

#include <optional>

#include "node/node_step.hpp"
#include "node/procedures/size_census.hpp"

namespace artillery::detail {

/// Keeps an empty lone node from serving beside a resized chain. A node of that chain may have kept `expect` 1, and
/// lost its directory. Beside any other chain, a lone node serves as in earlier releases.
class resized_chain_check {
public:
  explicit resized_chain_check(time_point now) noexcept : started_at_{now} {}

  /// Returns whether the node may begin its private chain now.
  [[nodiscard]] bool update(node_step& step);
  void on_reply(const node_reply& reply) { census_.on_reply(reply); }
  /// Lasts until the node restarts.
  [[nodiscard]] const std::optional<chain_conflict>& conflict() const noexcept { return conflict_; }

private:
  time_point started_at_;
  size_census census_;
  bool has_asked_ = false;
  bool has_answer_ = false;
  std::optional<chain_conflict> conflict_;
};

}  // namespace artillery::detail
