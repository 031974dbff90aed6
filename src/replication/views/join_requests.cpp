#include "replication/views/join_requests.hpp"

#include <algorithm>
#include <cstddef>

namespace artillery::replication {

namespace {

constexpr std::size_t candidates_max = 32;

}  // namespace

void join_requests::begin_epoch(const placement& place) {
  candidates_.clear();
  if (place.is_tail())
    std::erase_if(newcomers_, [&](const node_since& of) { return includes_node(place.view().learners, of.who); });
}

void join_requests::note_newcomer(const hello& peer, time_point now, const replica_config& config) {
  std::erase_if(newcomers_, [&](const node_since& of) {
    return of.since + 2 * config.silence_max <= now || (peer.former == 0 && of.who == peer.from.node);
  });
  if (peer.former != 0) return;
  if (newcomers_.size() == candidates_max) newcomers_.erase(newcomers_.begin());
  newcomers_.push_back({peer.from.node, now});
}

void join_requests::note_candidate(const hello& peer, time_point now) {
  const bool has_later =
      std::any_of(newcomers_.begin(), newcomers_.end(), [&](const node_since& of) { return of.who == peer.from.node; });
  if (peer.former != 0 && has_later) return;
  const bool is_old = std::any_of(candidates_.begin(), candidates_.end(), [&](const candidate& c) {
    const bool are_alike = c.who.id.node == peer.from.node && c.has_served == (peer.former != 0);
    return are_alike && c.who.id.incarnation > peer.from.incarnation;
  });
  if (is_old) return;
  std::erase_if(candidates_, [&](const candidate& c) { return c.who.id.node == peer.from.node; });
  if (candidates_.size() == candidates_max) candidates_.erase(candidates_.begin());
  candidates_.push_back({.who = {peer.from, peer.at}, .heard_at = now, .has_served = peer.former != 0});
}

void join_requests::expire(time_point now, const replica_config& config) {
  std::erase_if(candidates_, [&](const candidate& c) { return c.heard_at + 2 * config.silence_max <= now; });
}

const candidate* join_requests::find(const node_id& who) const noexcept {
  const auto found =
      std::find_if(candidates_.begin(), candidates_.end(), [&](const candidate& c) { return c.who.id.node == who; });
  return found == candidates_.end() ? nullptr : &*found;
}

void join_requests::hash(detail::state_hash& into, time_point now) const {
  into.add(candidates_.size());
  for (const node_since& each : newcomers_) into.add(each.who).add(each.since, now);
}

}  // namespace artillery::replication
