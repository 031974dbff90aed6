#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "membership/messaging/user_events.hpp"
#include "membership/swim/gossip.hpp"
#include "membership/swim/roster.hpp"
#include "membership/transport/datagram_channel.hpp"

namespace artillery::membership {

/// Most own events that may be sent within `asks_before_more` gossip intervals. In that time a member that missed an
/// event has requested it twice. After more than `events_ahead_max` later events it would have to skip the missing one.
inline constexpr std::size_t own_events_at_a_time = events_ahead_max * 3 / 4;
inline constexpr int asks_before_more = 2;

/// Spreads *news*, which are claims and user events (SWIM, section 4.1). News is piggybacked on other datagrams, pushed
/// at once while it is fresh, and repeated by a gossip tick.
class disseminator {
public:
  /// The queues hold only keys. The content is looked up here when it is sent.
  struct content {
    const roster& claims;
    user_events& events;
  };
  /// The receivers of a gossip datagram, and its size in bytes; 0: nothing was sent.
  struct round {
    std::vector<endpoint> targets;
    std::size_t size = 0;
  };

  // --- the queues ---
  void add_claim(const node_id& about) {
    claims_.push(about);
    push_wanted_ = true;
  }
  /// Marks a claim that originates at this node for `send_to_group`.
  void add_group_claim(const node_id& about, const config& settings) {
    if (!settings.group.is_none()) group_claims_.push_back(about);
  }
  void remove_claim(const node_id& about) { claims_.remove(about); }
  /// A node that reaches no member any more was probably cut off itself. When it is back, others must not receive its
  /// reports of failures as news. A push-pull still compares the views, and there failures are checked first.
  void drop_failures_if_alone(const member_table& members);
  /// `place` identifies an event among the kept ones.
  void add_own_event(std::uint64_t place, user_events& events, const step_context& step);
  void relay_event(std::uint64_t place, const step_context& step);
  [[nodiscard]] bool has_claims() const noexcept { return !claims_.empty(); }
  [[nodiscard]] bool has_events() const noexcept { return !events_.empty(); }
  [[nodiscard]] bool has_news() const noexcept { return has_claims() || has_events(); }
  [[nodiscard]] bool has_own_news(const node_id& self) const noexcept {
    return claims_.contains(self) || own_unsent_.count > 0;
  }

  // --- the limit on own events ---
  /// True if there is room for another broadcast of this size.
  [[nodiscard]] bool has_room(std::size_t payload_size, const config& settings) const noexcept {
    return own_recent_.size() < own_events_at_a_time && own_unsent_.count < settings.broadcasts_max &&
           (own_unsent_.bytes == 0 || own_unsent_.bytes + payload_size <= settings.broadcast_bytes_max);
  }
  /// Stops counting own events that are no longer recent.
  void expire_recent(const step_context& step);

  // --- sending ---
  /// Fills the rest of a datagram that is sent `copies` times. The claim about `included` is already in it.
  void piggyback(datagram_writer& writer, std::uint32_t copies, const node_id& included, content news,
                 const byte_budget& budget, const step_context& step);
  [[nodiscard]] bool is_tick_due(time_point now) const noexcept { return has_expired(gossip_at_, now); }
  /// Sends one datagram of news to a few random members.
  [[nodiscard]] round send_round(content news, datagram_channel& datagrams, const step_context& step);
  [[nodiscard]] bool wants_push() const noexcept { return push_wanted_; }
  [[nodiscard]] bool is_push_due(time_point now) const noexcept { return has_expired(push_at_, now); }
  /// Sends news at once instead of at the next gossip tick. Rounds are spaced a little, so that a burst shares
  /// datagrams.
  [[nodiscard]] round push(content news, datagram_channel& datagrams, const step_context& step);
  /// Sends news to the group once, in addition to gossip. If there is no room for it now, only gossip distributes it.
  void send_to_group(content news, datagram_channel& datagrams, const step_context& step);
  /// Returns a member to ping after all news was sent, or null. The digests of that ping show whether the news has
  /// arrived. Otherwise a loss would be found only by the next regular probe, which may be many intervals away.
  [[nodiscard]] const member_row* expire_follow_up(const step_context& step);

  void schedule(const step_context& step) noexcept;
  void add_deadlines(earliest_deadline& first, const config& settings) const noexcept;
  void postpone(duration by) noexcept;
  [[nodiscard]] std::size_t held() const noexcept { return claims_.size() + events_.size(); }
  void hash(detail::state_hash& into, time_point now) const;

private:
  void protect_own_events(user_events& events);
  [[nodiscard]] duration slowed(duration interval) const noexcept { return interval * (1 << slow_steps_); }

  transmit_queue<node_id> claims_;
  transmit_queue<std::uint64_t> events_;
  user_events::unsaid own_unsent_;     ///< own events, from the oldest one that was not sent often enough
  std::deque<time_point> own_recent_;  ///< when the recent own events were sent (see `own_events_at_a_time`)
  std::uint32_t slow_steps_ = 0;       ///< gossip waits 2 to the power of this times as long
  bool push_wanted_ = false;
  bool events_first_ = false;  ///< events are packed first into the next datagram
  cooldown push_spacing_;
  std::optional<time_point> gossip_at_;
  std::optional<time_point> push_at_;
  std::optional<time_point> follow_up_at_;
  // Sent at the end of the current input, so not hashed.
  std::vector<node_id> group_claims_;
  std::vector<std::uint64_t> group_events_;
};

}  // namespace artillery::membership
