#pragma once

#include <cstdint>

#include "node/life_cycle/copy_policy.hpp"

// The one decision of a leaving node, for its own chain and for each shard.
namespace artillery::detail {

enum class leave_manner : std::uint8_t {
  careful,  ///< the node may never return
  restart,  ///< it returns with its directory
  force
};

/// Whether a successor could still be admitted, or get a vote.
enum class chain_outlook : std::uint8_t {
  can_change,
  is_in_doubt,  ///< it seems unable to, but the view may be outdated: see `knobs::outdated_view_wait`
  may_return,   ///< it has been unable to for a short time: see `knobs::stuck_chain_wait`
  is_stuck      ///< all replicas or the majority of the voters are gone, or the table has never answered this call
};

[[nodiscard]] constexpr bool may_change(chain_outlook outlook) noexcept {
  return outlook == chain_outlook::can_change || outlook == chain_outlook::is_in_doubt;
}

struct leave_case {
  leave_manner manner = leave_manner::careful;
  release_verdict verdict{};
  chain_outlook outlook = chain_outlook::can_change;
  bool is_in_memory = false;  ///< the node's copy ends with its process
  bool is_overdue = false;    ///< the caller's timeout has passed
};

/// A node with several chains takes the highest of their steps.
enum class leave_step : std::uint8_t {
  go,                  ///< the chain does not need the node, or nothing would come of a wait
  go_although_needed,  ///< the time is over, but other copies and a majority remain
  wait_for_vote,       ///< the majority needs this vote, and a node without one offers
  wait_for_copy,       ///< too few copies stay, and another node offers
  stay                 ///< the time is over, and this is still the last copy or a needed vote: the call fails
};

/// No timer of its own ends a wait for a successor. A needless wait costs minutes, and a wrong exit costs the data.
[[nodiscard]] leave_step next_leave_step(const leave_case& given) noexcept;

}  // namespace artillery::detail
