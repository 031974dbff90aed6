#include "replication/chain/held_writes.hpp"

#include <utility>

namespace artillery::replication {

bool held_writes::must_wait(time_point lease_until, const replica_step& step) noexcept {
  // A head that had no lease in this epoch has only just adopted it, or needs none.
  if (lease_until > step.now) leased_in_ = step.place.epoch();
  const bool has_lapsed = leased_in_ == step.place.epoch() && lease_until < step.now - step.config.beat_min;
  const bool doubts = step.place.is_head() && step.place.has_successor() && step.place.follows_views() &&
                      (has_lapsed || step.place.listens_at().is_none());
  if (doubts && !in_doubt_) until_ = step.now + step.config.authority_timeout;
  in_doubt_ = doubts;
  if (!doubts || until_ <= step.now) until_.reset();
  return until_.has_value();
}

bool held_writes::hold(const connection& from, const bytes& frame, const replica_config& config) {
  if (weight_ >= config.window_bytes_max) return false;
  weight_ += frame.size() + sizeof(held_write);
  writes_.push_back({from, frame.compact()});
  return true;
}

std::vector<held_writes::held_write> held_writes::release() noexcept {
  weight_ = 0;
  return std::exchange(writes_, {});
}

}  // namespace artillery::replication
