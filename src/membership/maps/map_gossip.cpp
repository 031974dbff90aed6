#include "membership/maps/map_gossip.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "membership/maps/map_expiry.hpp"
#include "membership/maps/map_mutant.hpp"

namespace artillery::membership {

std::vector<const member_row*> draw_map_peers(std::size_t count, const step_context& step) {
  const auto lacks_maps = [](const member_row* row) { return !has_maps(*row); };
  std::vector<const member_row*> peers = step.members.draw_present(count, step.random);
  if (std::ranges::none_of(peers, lacks_maps)) return peers;
  peers.clear();
  for (const member_row& row : step.members) {
    if (row.present() && has_maps(row)) peers.push_back(&row);
  }
  step.random.shuffle(peers);
  peers.resize(std::min(count, peers.size()));
  return peers;
}

void map_gossip::add(const map_head& before) {
  if (mutant(map_mutation::no_map_gossip)) return;
  queue_.push(before.owner);
  bases& known = bases_.try_emplace(before.owner, bases{before, before}).first->second;
  if (std::exchange(known.was_sent, false)) known.newest = before;
}

void map_gossip::poll(const map_store& store, datagram_channel& datagrams, const step_context& step) {
  round_at_.reset();
  if (queue_.empty() || step.members.present() == 0) return;
  if (pause_.ends_at() <= step.now) pause_.start(step.now, send_round(store, datagrams, step));
  if (!queue_.empty()) round_at_ = pause_.ends_at();
}

/// Returns the pause before the next round.
duration map_gossip::send_round(const map_store& store, datagram_channel& datagrams, const step_context& step) {
  constexpr std::size_t round_datagrams_max = 4;
  const config& settings = step.settings;
  // The newest change goes first. With only one datagram, busy owners would keep a larger change out.
  for (std::size_t sent = 0; sent == 0 || (sent < round_datagrams_max && queue_.has_fresher(1)); ++sent) {
    if (!datagrams.budget().allows_events(settings.gossip_fanout * datagrams.safe_size()))
      return settings.gossip_interval;
    send_datagram(store, datagrams, step);
  }
  return std::max<duration>(settings.push_spacing, std::chrono::milliseconds{1});
}

void map_gossip::send_datagram(const map_store& store, datagram_channel& datagrams, const step_context& step) {
  const config& settings = step.settings;
  const std::size_t capacity = datagrams.safe_size() - detail::datagram_header_size - map_message_overhead_max;
  std::size_t room = capacity;
  map_message message{step.self.name().value};
  queue_.offer([&](std::uint64_t owner) {
    const versioned_map* const map = store.find(owner);
    return map == nullptr || pack(*map, capacity, room, message);
  });
  queue_.said(settings.gossip_fanout, transmissions_max(settings.retransmit_mult, step.members.present() + 1));
  std::erase_if(bases_, [this](const auto& each) { return !queue_.contains(each.first); });
  store.add_absences(message, step);
  export_expiries(message, step);
  std::optional<datagram_writer> writer;
  for (const member_row* peer : draw_map_peers(settings.gossip_fanout, step)) {
    const bool has_expiries = shares_expiry_with(peer, step);
    if (std::exchange(message.has_expiries, has_expiries) != has_expiries || !writer) writer = datagrams.begin(message);
    datagrams.send(peer->at(), *writer, step);
  }
}

/// Returns false if the change must wait for the next datagram.
bool map_gossip::pack(const versioned_map& map, std::size_t capacity, std::size_t& room, map_message& into) {
  bases& known = bases_.at(map.head().owner);
  std::optional<map_delta> delta = map.delta_for(known.oldest, capacity / 2);
  if (!delta) {
    known.oldest = known.newest;
    delta = map.delta_for(known.newest, capacity);
  }
  const std::size_t size = delta ? encoded_size_max(*delta) : map_head_size_max;
  if (size > room) return false;
  room -= size;
  known.was_sent = true;
  if (delta) {
    into.deltas.push_back(*std::move(delta));
  } else {
    into.offers.push_back(map.head());
  }
  return true;
}

void map_gossip::hash(detail::state_hash& into, time_point now) const {
  queue_.hash(into);
  pause_.hash(into, now);
  for (const auto& [owner, each] : bases_)
    into.add(each.oldest.stamp.version).add(each.newest.stamp.version).add(each.was_sent);
}

}  // namespace artillery::membership
