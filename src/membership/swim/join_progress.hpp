#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include "membership/messaging/user_events.hpp"
#include "membership/swim/seed_list.hpp"
#include "membership/swim/sync_round.hpp"

namespace artillery::membership {

/// Time for the first round of discovery. Hosts on a link answer within 140 ms; the rest is for slow hosts.
inline constexpr duration discovery_round = std::chrono::milliseconds{500};
/// Longest time for which a leave waits for the join, unless three quarters of `config::leave_timeout` are less.
inline constexpr duration leave_delay_max = std::chrono::milliseconds{1'500};

/// Decides when this node has joined, and ends what waits for that: calls of `core::wait_synced`, and a leave with
/// *early writes*, which are map writes and broadcasts from before the join.
///
/// One known member is not enough, since it may be new as well. The *search* must also be over: the first round of
/// discovery, the first look-up of each name, and the first attempt at each seed.
class join_progress {
public:
  struct parts {
    const seed_list& seeds;
    user_events& events;
    map_sharing& maps;
    stream_table& streams;
  };

  void start(time_point now) noexcept { discovery_.start(now, discovery_round); }
  void set_resolving(bool is_resolving) noexcept { is_resolving_ = is_resolving; }
  void add_wait(std::uint64_t call) { queued_.push_back(call); }
  void drop_wait(std::uint64_t call);

  void on_map_write(parts with, const step_context& step);
  /// Call this before the event gets its number.
  void on_broadcast(parts with, const step_context& step);
  void on_view(const stream& by, const push_pull& part, const step_context& step);
  void on_screened(const node_id& sender, const claim& heard) {
    if (round_) round_->on_screened(sender, heard);
  }
  void on_maps(const stream& by, const map_message& message) {
    if (round_) round_->on_maps(by, message);
  }

  /// Ends all waits. Returns true if the leave must be delayed until `poll` returns true.
  [[nodiscard]] bool begin_leave(user_events& events, const step_context& step);
  /// Ends every input of a running node. Returns true when the delayed leave is due.
  [[nodiscard]] bool poll(parts with, const step_context& step);
  /// Returns how much of `leave_timeout` the delay has used.
  [[nodiscard]] duration leave_delay(const step_context& step) const noexcept;
  /// Reports the writes that no member has confirmed. `is_acknowledged`: a member has answered the leave itself.
  void finish_leave(bool is_acknowledged, const map_sharing& maps, const step_context& step) const;

  void add_deadlines(earliest_deadline& first) const noexcept { first.add(poll_at_); }
  void postpone(duration by) noexcept;
  void hash(detail::state_hash& into, time_point now) const;

private:
  struct early_writes {
    bool has_map = false;
    std::uint64_t events_after = 0;  // the events above this number, up to `last_event`, are not confirmed
    std::uint64_t last_event = 0;
    std::optional<time_point> spread_at;  // by then, gossip and repair have delivered them

    [[nodiscard]] bool has_events() const noexcept { return events_after < last_event; }
    [[nodiscard]] bool empty() const noexcept { return !has_map && !has_events(); }
  };

  [[nodiscard]] bool is_searching(parts with, const step_context& step) const;
  void follow_members(parts with, const step_context& step);
  void poll_waits(parts with, const step_context& step);
  [[nodiscard]] bool is_leave_due(parts with, const step_context& step);

  cooldown discovery_;
  bool is_resolving_ = false;
  bool is_joined_ = false;
  early_writes early_;
  std::optional<time_point> written_at_;  // of the last write or broadcast
  std::optional<time_point> leave_called_at_;
  std::optional<sync_round> round_;
  std::vector<node_id> contacts_;       // senders of the last views
  std::vector<std::uint64_t> waiting_;  // calls that `round_` completes
  std::vector<std::uint64_t> queued_;   // calls that need a later round
  std::optional<time_point> poll_at_;
};

}  // namespace artillery::membership
