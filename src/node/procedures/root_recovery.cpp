#include "node/procedures/root_recovery.hpp"

#include <chrono>
#include <utility>

namespace artillery::detail {

namespace {

/// Nodes that start together find each other within this time.
constexpr duration root_returns_within = std::chrono::seconds{10};
constexpr duration root_restart_timeout = std::chrono::seconds{10};

}  // namespace

void root_recovery::update(node_step& step, const chain_bootstrap& chain, bool has_lost_data, bool is_detached,
                           force_procedure& force) {
  const bool lacks_majority = !has_majority(step.newest_view(), step.lives);
  state_ = {.is_lost = has_lost_data || (lacks_majority && step.now >= started_at_ + root_returns_within),
            .is_divided = chain.conflict() && chain.conflict()->why == chain_conflict::reason::two_chains,
            .may_lack_key = lacks_majority && !step.lives.key_mismatches().empty()};
  if (!std::exchange(revives_, false) || is_detached) return;
  if (has_lost_data) return step.act(action::change_view{replication::view_change::restart(), root_restart_timeout});
  force.begin({.accepts_older_copy = true, .disregards_keys = true, .needs_no_copy = true});
}

}  // namespace artillery::detail
