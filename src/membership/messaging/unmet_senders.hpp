#pragma once

#include <cstdint>
#include <optional>

#include "membership/messaging/ended_processes.hpp"
#include "membership/messaging/user_events.hpp"
#include "membership/transport/datagram_channel.hpp"

namespace artillery::membership {

/// Reports the events that a process had sent before this node learned of it.
///
/// A new member is owed no earlier events. Once it is *established*, which means that its first search has ended and it
/// has its first view, it accounts for all events of each further process: those that it cannot request become a `gap`.
/// No view or digest shows a process that has come and gone meanwhile, so this node asks others for their lists.
class unmet_senders {
public:
  /// Call this at the end of an input in which this node has found members and has their views.
  void establish(time_point now) noexcept { established_at_ = established_at_.value_or(now); }

  /// Handles a process that was unknown until now.
  void on_process(member_row& row) const noexcept;
  /// Handles its first `joined`. Returns a gap for the events before its start position.
  [[nodiscard]] static std::optional<gap> on_introduced(member_row& row, const ended_processes& ended,
                                                        user_events& events);

  // --- processes that have ended ---
  /// This node may have been cut off for the whole life of a process.
  void on_lost_contact() noexcept;
  /// Handles a member from which a probe or its answer has just arrived.
  void on_contact(const member_row& peer, datagram_channel& datagrams, const step_context& step);
  /// Handles another member's question about ended processes. They may be unknown here.
  void on_question(const event_summary& m, const ended_processes& ended, datagram_channel& datagrams,
                   const step_context& step);
  /// Answers a request, or reports the listed processes that this node has missed, and adds them to `ended`.
  void on_list(const ended_senders& m, ended_processes& ended, const user_events& events, datagram_channel& datagrams,
               const step_context& step) const;

  void hash(detail::state_hash& into, time_point now) const;

private:
  [[nodiscard]] bool request_list(const member_row& from, datagram_channel& datagrams, const step_context& step) const;

  std::optional<time_point> established_at_;
  std::uint8_t lists_wanted_ = 0;
  node_id asked_last_;
  cooldown look_ups_;
};

}  // namespace artillery::membership
