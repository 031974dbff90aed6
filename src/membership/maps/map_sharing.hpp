#pragma once

#include <cstddef>
#include <cstdint>

#include "membership/maps/map_exchange.hpp"
#include "membership/maps/own_map.hpp"

namespace artillery::membership {

/// The maps of all members. It passes each input to its part. It reads the list of members, and never changes it. While
/// no member has written, it sends nothing and draws no random number. docs/internals/shared-state.md has the rules.
class map_sharing {
public:
  [[nodiscard]] own_map& own() noexcept { return own_; }
  [[nodiscard]] const map_store& store() const noexcept { return store_; }

  void on_datagram(map_message message, stream_table& streams, const step_context& step);
  void on_frame(stream& by, map_message message, stream_table& streams, const step_context& step);
  /// Part of a long frame has arrived on this stream.
  void on_arriving(std::uint64_t number, stream_table& streams, const step_context& step) {
    exchange_.on_arriving(number, streams, step);
  }
  /// This process was stopped, so the next messages may have waited in its sockets.
  void on_pause(const step_context& step) noexcept;
  /// Returns what a ping or ack with this sequence number says about the maps here.
  [[nodiscard]] std::uint8_t check(std::uint32_t sequence) const noexcept {
    return map_check_of(store_.digest(), sequence);
  }
  /// `from` may be null.
  void on_check(const member_row* from, std::uint8_t theirs, std::uint32_t sequence, const step_context& step);
  /// A member has received the view of this node. It may be new, or have been away.
  void on_view_served(const node_id& peer, const step_context& step);
  /// Ends every input. `members_revision` increases with each change of a member, or of this node.
  void poll(std::uint64_t members_revision, datagram_channel& datagrams, stream_table& streams,
            const step_context& step);

  /// Begins a comparison with this member, as soon as a stream is free.
  void compare_with(const node_id& peer, stream_table& streams, const step_context& step) {
    exchange_.compare_with(peer);
    exchange_.poll(parts(streams), step);
  }
  /// See `map_store::wants`.
  [[nodiscard]] bool wants(const map_head& offered, const step_context& step) { return store_.wants(offered, step); }
  /// Whether another member has compared the last version of this node's map during the leave.
  [[nodiscard]] bool is_handed_over(const step_context& step) const noexcept {
    return exchange_.has_compared(store_.base_of(step.self.name().value).stamp);
  }

  /// Whether this node must still save its map, or pass it on, before it leaves.
  [[nodiscard]] bool delays_leave(const step_context& step) const noexcept;
  void add_deadlines(earliest_deadline& first) const noexcept {
    own_.add_deadlines(first);
    store_.add_deadlines(first);
    gossip_.add_deadlines(first);
  }
  [[nodiscard]] std::size_t held() const noexcept { return gossip_.held() + exchange_.held(); }
  void hash(detail::state_hash& into, time_point now) const;

private:
  [[nodiscard]] map_exchange::parts parts(stream_table& streams) noexcept {
    return {store_, gossip_, repair_, streams};
  }
  void publish_own(const step_context& step);
  void hand_over(stream_table& streams, const step_context& step);

  own_map own_;
  map_store store_;
  map_gossip gossip_;
  map_repair repair_;
  map_exchange exchange_;
  std::uint64_t members_revision_ = 0;
  std::uint32_t hand_overs_ = 0;
  time_point backlog_until_ = time_point::min();  // messages that arrive earlier may be old
};

}  // namespace artillery::membership
