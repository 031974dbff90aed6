#include "chains/placement/fitness_watch.hpp"

#include <algorithm>
#include <chrono>

#include "chains/knobs.hpp"
#include "node/chain_role.hpp"

namespace artillery::chains {

namespace {

host_fitness fitness_of(const replication::replica_status& here) noexcept {
  const bool is_starting = here.view.epoch == 0 || here.is_passive;
  const bool has_trouble = here.is_storage_blocked() || here.disk.is_slow || !here.memory_remark.empty();
  if (is_starting || !has_trouble) return host_fitness::fit;
  const bool serves = detail::is_replica_role(here.role);
  return serves ? host_fitness::unfit : host_fitness::cannot_join;
}

}  // namespace

host_fitness fitness_watch::update(step& at) {
  host_fitness worst = host_fitness::fit;
  for (const auto& [chain, own] : at.facts.replicas) worst = std::max(worst, fitness_of(own.status));
  if (worst != host_fitness::fit) {
    troubled_since_ = troubled_since_.value_or(at.now());
    return worst;
  }
  // The trouble may have ended only because replicas have moved away. It would return with them.
  if (troubled_since_ &&
      knobs::unfit_patience.reached_if(*troubled_since_ + knobs::unfit_patience.value() <= at.now())) {
    rest_ = std::clamp<duration>(2 * rest_, std::chrono::minutes{10}, std::chrono::hours{24});
    rests_until_ = at.now() + rest_;
  }
  troubled_since_.reset();
  return at.is_due(rests_until_) ? host_fitness::fit : host_fitness::resting;
}

bool fitness_watch::update_loading(step& at) {
  const auto loads = [](const auto& each) { return each.second.failure.empty() && each.second.status.view.epoch == 0; };
  loads_since_ =
      std::ranges::any_of(at.facts.replicas, loads) ? std::optional{loads_since_.value_or(at.now())} : std::nullopt;
  return loads_since_ && at.is_due(*loads_since_ + knobs::unfit_patience.value());
}

}  // namespace artillery::chains
