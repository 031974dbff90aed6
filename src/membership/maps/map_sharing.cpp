#include "membership/maps/map_sharing.hpp"

#include <memory>
#include <utility>

#include "membership/maps/map_expiry.hpp"
#include "membership/maps/map_mutant.hpp"

namespace artillery::membership {

namespace {

/// Returns null, and counts the drop, unless the application has accepted that member.
const member_row* sender_of_maps(const map_message& message, const step_context& step) noexcept {
  const member_row* const row = step.members.find(short_name{message.sender});
  if (row != nullptr && row->introduced) return row;
  ++step.counted.dropped_unknown_origin;
  return nullptr;
}

}  // namespace

void map_sharing::on_datagram(map_message message, stream_table& streams, const step_context& step) {
  const member_row* const sender = sender_of_maps(message, step);
  if (sender == nullptr) return;
  import_expiries(message, step.now, step.now < backlog_until_, step);
  for (const map_delta& each : message.deltas)
    exchange_.on_delta(each, {each.head, sender->key, true}, parts(streams), step);
  for (const map_head& each : message.offers) exchange_.on_offer({each, sender->key, true}, store_, step);
}

void map_sharing::on_frame(stream& by, map_message message, stream_table& streams, const step_context& step) {
  const bool is_expected = by.purpose == stream_purpose::serve || by.purpose == stream_purpose::maps;
  const member_row* const sender = is_expected ? sender_of_maps(message, step) : nullptr;
  if (sender == nullptr || !stream_table::verify_peer(by, sender->key, step)) return streams.close(by.number, step);
  const time_point arrival = exchange_.arrival_on(by.number).value_or(step.now);
  import_expiries(message, arrival, arrival < backlog_until_, step);
  if (message.refused != 0) own_.on_refusal(message.refused);
  exchange_.on_frame(by, *sender, message, parts(streams), step);
}

void map_sharing::on_pause(const step_context& step) noexcept {
  if (!mutant(map_mutation::trusts_queued_expiries)) backlog_until_ = step.now + step.settings.probe_timeout;
}

void map_sharing::on_check(const member_row* from, std::uint8_t theirs, std::uint32_t sequence,
                           const step_context& step) {
  if (from == nullptr || !from->present() || !has_maps(*from) || !step.self.is_running()) return;
  if (repair_.should_compare(theirs, sequence, store_, step)) exchange_.compare_with(from->key);
}

void map_sharing::on_view_served(const node_id& peer, const step_context& step) {
  const member_row* const row = step.members.find(peer);
  if (store_.digest() == 0 || row == nullptr || !row->present() || !has_maps(*row)) return;
  // Idle members also exchange views, when they try the address of a failed one.
  if (step.now < row->since + 2 * step.settings.probe_interval) exchange_.compare_with(peer);
}

void map_sharing::poll(std::uint64_t members_revision, datagram_channel& datagrams, stream_table& streams,
                       const step_context& step) {
  if (std::exchange(members_revision_, members_revision) != members_revision) store_.follow_members(step);
  own_.poll(step);
  publish_own(step);
  store_.expire(step);
  own_.report(step);
  gossip_.poll(store_, datagrams, step);
  exchange_.poll(parts(streams), step);
  if (step.self.is_leaving()) hand_over(streams, step);
}

/// A map that was never written is published only to replace that of an earlier process.
void map_sharing::publish_own(const step_context& step) {
  const map_head& next = own_.stable().head();
  if (next.stamp.version == 0 && !store_.is_own_expected()) return;
  const versioned_map* const before = store_.find(next.owner);
  if (before != nullptr && before->head().stamp == next.stamp) return;
  const bool was_restored = next.generation != next.stamp.boot;  // the others probably have this version
  gossip_.add(before == nullptr && was_restored ? next : store_.base_of(next.owner));
  store_.publish_own(std::make_shared<const versioned_map>(own_.stable()), step);
}

/// Gossip is not confirmed, and offers need their sender. So a node that leaves compares its maps with other members.
/// It tries several at once, since a stream to one that has just failed may outlast `leave_timeout`.
void map_sharing::hand_over(stream_table& streams, const step_context& step) {
  constexpr std::size_t peers = 3;
  constexpr std::uint32_t attempts_max = 3;
  if (own_.is_saving() || exchange_.has_compared(store_.base_of(step.self.name().value).stamp)) return;
  for (; hand_overs_ < attempts_max && (hand_overs_ == 0 || exchange_.is_idle()); ++hand_overs_) {
    for (const member_row* peer : draw_map_peers(peers, step)) exchange_.compare_with(peer->key);
    exchange_.poll(parts(streams), step);
  }
}

bool map_sharing::delays_leave(const step_context& step) const noexcept {
  if (own_.is_saving()) return true;
  const versioned_map* const published = store_.find(step.self.name().value);
  if (step.members.present() == 0 || published == nullptr || mutant(map_mutation::leaves_without_hand_over))
    return false;
  if (gossip_.has_news_of(published->head().owner)) return true;
  return exchange_.has_compared(published->head().stamp) ? exchange_.is_transferring() : !exchange_.is_idle();
}

void map_sharing::hash(detail::state_hash& into, time_point now) const {
  own_.hash(into, now);
  store_.hash(into, now);
  gossip_.hash(into, now);
  repair_.hash(into, now);
  exchange_.hash(into, now);
  into.add(hand_overs_);
}

}  // namespace artillery::membership
