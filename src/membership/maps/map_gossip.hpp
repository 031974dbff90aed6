#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "membership/maps/map_store.hpp"
#include "membership/swim/gossip.hpp"
#include "membership/transport/datagram_channel.hpp"

namespace artillery::membership {

/// Returns at most `count` random present members that have maps.
[[nodiscard]] std::vector<const member_row*> draw_map_peers(std::size_t count, const step_context& step);

/// Pushes changes of maps to random members: as deltas, or as offers if these do not fit into a datagram. It holds one
/// item for each owner, so changes that come faster than the rounds are combined.
class map_gossip {
public:
  /// A copy has changed. It had the head `before`.
  void add(const map_head& before);
  /// Sends a round if one is due.
  void poll(const map_store& store, datagram_channel& datagrams, const step_context& step);

  [[nodiscard]] bool has_news_of(std::uint64_t owner) const noexcept { return queue_.contains(owner); }
  [[nodiscard]] std::size_t held() const noexcept { return queue_.size(); }
  void add_deadlines(earliest_deadline& first) const noexcept { first.add(round_at_); }
  void hash(detail::state_hash& into, time_point now) const;

private:
  /// The copy before the oldest change that some members may lack, and before the changes that a delta must have.
  struct bases {
    map_head oldest;
    map_head newest;
    bool was_sent = false;
  };

  [[nodiscard]] duration send_round(const map_store& store, datagram_channel& datagrams, const step_context& step);
  void send_datagram(const map_store& store, datagram_channel& datagrams, const step_context& step);
  [[nodiscard]] bool pack(const versioned_map& map, std::size_t capacity, std::size_t& room, map_message& into);

  transmit_queue<std::uint64_t> queue_;
  std::map<std::uint64_t, bases> bases_;
  cooldown pause_;
  std::optional<time_point> round_at_;
};

}  // namespace artillery::membership
