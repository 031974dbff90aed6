#include "replication/views/probation.hpp"

#include <algorithm>

#include "replication/views/next_view.hpp"

namespace artillery::replication {

void probation::begin(const node_id& who, const replica_config& config, time_point now) {
  duration length = 2 * config.readmit_min;
  for (const term& each : terms_) {
    if (each.who == who && each.ended_at > now - config.readmit_max) length = 4 * each.length;
  }
  std::erase_if(terms_, [&](const term& each) { return each.who == who; });
  if (terms_.size() == view_replicas_max) terms_.erase(terms_.begin());
  terms_.push_back({.who = who, .length = std::min(length, config.readmit_max / 2)});
}

void probation::end(const node_id& who, time_point now) noexcept {
  for (term& each : terms_) {
    if (each.who == who) each.ended_at = std::min(each.ended_at, now);
  }
}

duration probation::length_of(const node_id& who) const noexcept {
  for (const term& each : terms_) {
    if (each.who == who && each.ended_at == time_point::max()) return each.length;
  }
  return {};
}

void probation::hash(detail::state_hash& into, time_point now) const {
  for (const term& each : terms_) into.add(each.who).add(each.length.count()).add(each.ended_at, now);
}

}  // namespace artillery::replication
