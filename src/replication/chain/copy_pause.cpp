#include "replication/chain/copy_pause.hpp"

#include <algorithm>
#include <chrono>

#include "replication/mutant.hpp"

namespace artillery::replication {

void copy_pause::begin(copy_shortage cause, const replica_step& step) noexcept {
  if (mutant(mutation::copies_again_at_once)) return;
  cause_ = cause;
  length_ = std::clamp<duration>(2 * length_, std::chrono::seconds{5}, std::chrono::seconds{150});
  // The chains retry at different times, since one copy may fit where several do not.
  ends_at_ = step.now + length_ + length_ * static_cast<int>(step.config.chain % 17) / 17;
}

void copy_pause::poll(const replica_step& step) noexcept {
  if (step.place.is_replica()) length_ = {};
  if (ends_at_ && (*ends_at_ <= step.now || step.place.is_replica())) ends_at_.reset();
}

/// `space_policy::lacks_space` reports a disk that is too small.
void copy_pause::describe(replica_status& into, const replica_config& config) const {
  if (is_over() || cause_ != copy_shortage::memory) return;
  into.memory_remark = "a copy of the chain does not fit within this node's memory limit (" +
                       config.memory->limits().source +
                       "). The node stays out of the chain, and retries within 5 minutes";
}

void copy_pause::hash(detail::state_hash& into, time_point now) const {
  if (length_ != duration{}) into.add(ends_at_, now).add(length_.count());
}

}  // namespace artillery::replication
