#include "replication/client/write_router.hpp"

#include <algorithm>

namespace artillery::replication {
namespace {

/// Whether this replica can take writes for the head.
bool passes_writes_on(const client_peer& which) noexcept {
  return !which.node.is_none() && which.link.can_send() && which.stream.version >= stream_version_with_forwarding;
}

}  // namespace

const client_peer* write_router::target(const peer_table& peers) const noexcept {
  const client_peer* const first = peers.head();
  if (first == nullptr || first->link.open() || relay_ == 0) return first;
  const auto relay = std::find_if(peers.begin(), peers.end(), [this](const client_peer& each) {
    return each.link.number() == relay_ && each.link.open();
  });
  return relay == peers.end() ? first : &*relay;
}

std::optional<time_point> write_router::cut_off_since(const peer_table& peers) const noexcept {
  const client_peer* const to = target(peers);
  if (to == nullptr || to->link.down_since() == time_point::min()) return std::nullopt;
  return std::any_of(peers.begin(), peers.end(), passes_writes_on) ? std::nullopt : to->link.down_since();
}

std::optional<time_point> write_router::next_deadline(const peer_table& peers,
                                                      const client_config& config) const noexcept {
  const client_peer* const to = target(peers);
  if (to == nullptr || to->link.open()) return std::nullopt;
  return std::max(to->link.down_since().value_or(time_point::min()) + config.attempt_timeout, relay_at_);
}

bool write_router::choose_relay(const peer_table& peers, const client_config& config, time_point now) {
  const auto due = next_deadline(peers, config);
  if (!due || now < *due) return false;
  relay_at_ = now + config.retry_max;
  const client_peer* chosen = nullptr;
  for (const client_peer& each : peers) {
    if (!passes_writes_on(each)) continue;
    if (chosen == nullptr || chosen->node == last_relay_) chosen = &each;
  }
  if (chosen == nullptr) return false;
  relay_ = chosen->link.number();
  last_relay_ = chosen->node;
  return true;
}

void write_router::on_refusal(const client_peer& which) noexcept {
  if (which.link.number() == relay_) relay_ = 0;
}

void write_router::on_lost(std::uint64_t stream, time_point now) noexcept {
  if (stream != relay_) return;
  relay_ = 0;
  relay_at_ = std::max(relay_at_, now + duration{1});  // the core may close this link after it has chosen relays
}

}  // namespace artillery::replication
