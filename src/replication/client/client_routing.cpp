// Which replica answers a read.
#include <algorithm>
#include <chrono>
#include <utility>

#include "replication/client/client_core.hpp"

namespace artillery::replication {
namespace {

constexpr duration round_trip_interval = std::chrono::seconds{1};

}  // namespace

bool client_core::can_answer(const peer& which, const operation& read) noexcept {
  const bool understands = !read.is_encoded || which.here.version >= stream_version_with_plans;
  return which.link.can_send() && !which.node.is_none() && understands;
}

client_core::peer* client_core::route(const operation& op) {
  if (view_.epoch == 0) return nullptr;
  if (op.only_head_knows) return can_answer(*head(), op) ? head() : nullptr;
  if (op.level == strong && !op.is_poll && view_.reads == read_mode::tail_only) {
    peer& tail = peers_[view_.replicas.size() - 1];
    return can_answer(tail, op) ? &tail : nullptr;
  }
  const auto usable = [&](const peer& each) {
    const bool asked_for = op.where.what() != routing::kind::replica || each.node == op.where.node();
    return asked_for && can_answer(each, op);
  };
  auto count = static_cast<std::size_t>(std::count_if(peers_.begin(), peers_.end(), usable));
  // Prefer another replica than last time, if there is one.
  const peer* last = op.attempts > 0 && count > 1 ? peer_of(op.stream) : nullptr;
  if (last != nullptr && usable(*last)) {
    --count;
  } else {
    last = nullptr;
  }
  if (count == 0) return nullptr;
  if (op.where.what() == routing::kind::nearest || op.where.what() == routing::kind::tagged) return nearest(op, last);
  std::size_t chosen = 0;
  if (op.where.what() == routing::kind::round_robin) {
    chosen = next_turn_++ % count;
  } else if (op.is_poll && op.attempts == 0) {
    if (!poll_turn_) poll_turn_ = random_.next();
    chosen = static_cast<std::size_t>(*poll_turn_ % count);
  } else if (count > 1) {
    chosen = static_cast<std::size_t>(random_.below(count));
  }
  for (peer& each : peers_) {
    if (&each == last || !usable(each)) continue;
    if (chosen-- == 0) return &each;
  }
  return nullptr;
}

/// Whether the operation names a replica that is not in the view, while the view may change.
bool client_core::is_unlisted(const operation& op) const noexcept {
  if (op.where.what() != routing::kind::replica || view_.epoch == 0 || view_.leases == lease_mode::endless)
    return false;
  return std::none_of(view_.replicas.begin(), view_.replicas.end(),
                      [&](const member& m) { return m.id.node == op.where.node(); });
}

/// Returns the nearest replica with the tag, or else the nearest of all. Those that were not measured yet come last.
client_core::peer* client_core::nearest(const operation& op, const peer* avoided) {
  const auto distance = [&op](const peer& each) {
    const std::vector<std::uint64_t>& tags = each.here.settings.tags;
    const bool lacks_tag =
        op.where.what() == routing::kind::tagged && std::find(tags.begin(), tags.end(), op.where.tag()) == tags.end();
    return std::pair{lacks_tag, each.here.round_trip.value_or(duration::max())};
  };
  peer* best = nullptr;
  for (peer& each : peers_) {
    if (&each != avoided && can_answer(each, op) && (best == nullptr || distance(each) < distance(*best))) best = &each;
  }
  return best;
}

void client_core::measure_round_trips(time_point now, client_effects& out) {
  const bool is_due = now >= measures_at_;
  if (is_due) measures_at_ = now + round_trip_interval;
  for (peer& each : peers_) {
    exchange& here = each.here;
    if (each.node.is_none() || !each.link.open() || (!is_due && (here.round_trip || here.pinged_at))) continue;
    if (here.pinged_at) {  // it has not answered since the last time
      here.round_trip = std::max(here.round_trip.value_or(duration{0}), now - *here.pinged_at);
      continue;
    }
    here.pinged_at = now;
    encode_bare(scratch_, frame_kind::ping, view_.epoch);
    send(each, out);
  }
}

/// A shorter time counts at once. A longer one counts by a quarter, since it is often a moment of load.
void client_core::note_round_trip(peer& to, time_point now) noexcept {
  const auto pinged_at = std::exchange(to.here.pinged_at, std::nullopt);
  if (!pinged_at) return;
  const duration took = now - *pinged_at;
  const duration before = to.here.round_trip.value_or(took);
  to.here.round_trip = took < before ? took : before + (took - before) / 4;
}

}  // namespace artillery::replication
