#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "node/node_step.hpp"

namespace artillery::detail {

/// Follows the decisions of other nodes which key to use, and keeps nodes without a common key out of the chain.
class key_monitor {
public:
  void update(node_step& step);
  /// Whether this node keeps others out of the chain. It must repeat that from time to time.
  [[nodiscard]] bool keeps_out() const noexcept { return !kept_out_.empty(); }

private:
  void follow_decisions(const member_keys& own, node_step& step);
  void keep_out_of_chain(node_step& step);

  std::optional<std::uint8_t> missing_key_;  ///< that other nodes use, as last logged
  std::set<node_id> kept_out_;
};

}  // namespace artillery::detail
