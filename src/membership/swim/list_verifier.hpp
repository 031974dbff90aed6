#pragma once

#include <optional>
#include <vector>

#include "membership/step_context.hpp"
#include "membership/swim/claim_sender.hpp"

namespace artillery::membership {

/// Detects that this node was away for long, and marks its rows as `unverified`. Such a member may have departed and
/// been forgotten meanwhile, so it is not passed on until it has answered a ping.
///
/// An absence is long from ten probe intervals on, since no member has a shorter `tombstone`. If an unverified member
/// fails, the age of that failure is unknown. This node then counts from its waking, and does not pass the age on.
class list_verifier {
public:
  void start(const step_context& step);

  // --- signs of a long absence; only the first one needs a clock that ran meanwhile ---
  /// Returns true if the pause was long. Answers to earlier pings must then be ignored.
  [[nodiscard]] bool on_pause(duration length, member_table& members, const step_context& step);
  /// Handles any incoming claim. It may say that this node failed long ago.
  void on_claim(const claim& heard, const claim_sender& sender, bool may_be_cut_off, member_table& members,
                const step_context& step);
  /// Handles a summary, which may show that its sender has forgotten this node.
  void on_summary(const view_summary& m, member_table& members, const step_context& step);
  /// Handles a message of a member that did not list this node.
  void on_unlisted(member_table& members, const step_context& step);

  /// True for some time after a long absence. Any other member may have been away, too.
  [[nodiscard]] bool has_just_returned(time_point now) const noexcept { return now < returned_.ends_at(); }

  /// Handles a row that a claim has added.
  void on_added(member_row& row, const step_context& step);
  /// Handles a row that a claim has changed.
  void on_changed(member_row& row, const step_context& step);
  /// Handles the ack of the process with this `address_tag`.
  static void on_ack(member_row* row, std::uint32_t addressee) noexcept;
  /// Returns the members to ping now. It leaves some of the `free_checks` for other pings.
  [[nodiscard]] std::vector<const member_row*> expire(member_table& members, std::size_t free_checks,
                                                      const step_context& step);
  /// Returns a member that has answered no ping and is not suspected yet, or null. The next probe must go there: the
  /// others may have forgotten it, so only this node can detect its departure.
  [[nodiscard]] const member_row* next_silent(const member_table& members) noexcept;
  /// True if `next_silent` has found a silent member, including suspects.
  [[nodiscard]] bool has_silent() const noexcept { return may_have_silent_; }

  void add_deadlines(earliest_deadline& first) const noexcept { first.add(ping_at_); }
  void hash(detail::state_hash& into, time_point now) const;

private:
  void mark_all(bool has_clock_run, member_table& members, const step_context& step);
  void mark(member_row& row, time_point now, time_point ping_at);

  std::optional<time_point> ping_at_;
  time_point woke_at_;            ///< end of the last long pause
  duration pause_length_{};       ///< zero: there was none
  bool may_have_silent_ = false;  ///< saves a search for each probe
  cooldown returned_;
  cooldown accused_;   ///< many members report the same absence
  cooldown unlisted_;  ///< while it lasts, there is another reason why members do not list this node
};

}  // namespace artillery::membership
