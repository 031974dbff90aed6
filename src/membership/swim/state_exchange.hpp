#pragma once

#include <cstdint>
#include <optional>

#include "membership/messaging/user_events.hpp"
#include "membership/swim/roster.hpp"
#include "membership/transport/stream_table.hpp"

namespace artillery::membership {

/// Number of members above which an exchange covers only the buckets that differ.
inline constexpr std::size_t exchange_whole_max = 32;

/// Size in bytes above which a push-pull frame is sent and the next entry starts another. So a view of any size needs
/// no large buffer.
inline constexpr std::size_t push_pull_frame_size = std::size_t{32} << 10U;

/// Push-pull: two members exchange their views over a stream. A node does this to join, and periodically as
/// anti-entropy. The progress of one exchange is kept in its `stream`.
class state_exchange {
public:
  /// Opens a stream to a random member when anti-entropy is due. A ping on it asks for the member's digests.
  void expire(stream_table& streams, const step_context& step);
  /// Makes anti-entropy due now.
  void hasten(time_point now) noexcept {
    if (exchange_at_) exchange_at_ = now;
  }

  /// Entries are sent only if the views differ. So an exchange of equal views costs the same for any number of members.
  /// If the views differ in a few members, it costs as much as their buckets.
  static void on_difference(stream& by, const roster& known, const user_events& events, stream_table& streams,
                            const step_context& step);
  static void on_buckets(stream& by, const view_buckets& m, const roster& known, const user_events& events,
                         stream_table& streams, const step_context& step);
  /// Sends this node's view: as the answer on a stream of the peer, otherwise as the question.
  static void send_view(stream& to, bool answer, const roster& known, const user_events& events, stream_table& streams,
                        const step_context& step);
  /// Handles the head of a part of the peer's view. Returns how its claims count; none if it is unexpected.
  [[nodiscard]] static std::optional<claim_source> on_part(stream& by, const push_pull& m, stream_table& streams);
  /// Whether the sender of this first part knows only an earlier process at this node's address. Then `before_you` is
  /// about that process, and would make this one fetch events from before its start.
  [[nodiscard]] static bool is_for_earlier_process(const push_pull& m, const step_context& step);
  /// Learns how many events an origin has sent. A new member starts at `base`. Once it has a firm position, later
  /// reports no longer raise it: the events sent meanwhile are for the new member.
  static void learn_base(const push_pull_entry& entry, std::uint64_t base, bool introduces, member_table& members,
                         user_events& events, const step_context& step);

  void schedule(const step_context& step);
  void add_deadlines(earliest_deadline& first) const noexcept { first.add(exchange_at_); }
  void postpone(duration by) noexcept { postpone_timer(exchange_at_, by); }
  void hash(detail::state_hash& into, time_point now) const { into.add(exchange_at_, now); }

private:
  std::optional<time_point> exchange_at_;
};

}  // namespace artillery::membership
