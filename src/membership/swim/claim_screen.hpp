#pragma once

#include <cstdint>

#include "membership/swim/claim_sender.hpp"
#include "membership/swim/roster.hpp"
#include "membership/transport/datagram_channel.hpp"

namespace artillery::membership {

/// Screens claims about unknown members. Their sender may have an outdated list and not know it: its clock was stopped,
/// or it runs a release without a `list_verifier`.
///
/// The screen applies once this node may have forgotten a member. If the sender is unknown (except the first seed) or
/// long absent, its unknown members must answer a ping first, and its tombstones of unknown members are dropped. After
/// the sender's return, the ping is still required for the shortest safe `tombstone`. After its own long absence, this
/// node screens every sender for that time, since others may have slept with it.
class claim_screen {
public:
  [[nodiscard]] static claim_sender sender_of(const endpoint& from, const message_body& datagram, const roster& known,
                                              const step_context& step);
  /// Returns the sender of a push-pull. Call this before the sender's own claim is applied.
  [[nodiscard]] static claim_sender sender_of(const node_id& id, claim_source how, const roster& known,
                                              const step_context& step);

  /// Returns true if the claim may be applied, and completes it with what follows from its sender. Otherwise, a member
  /// that is said to be present is asked for its own claim. `screens_all`: no sender counts as current.
  [[nodiscard]] bool admit(claim& heard, const claim_sender& sender, bool screens_all, datagram_channel& datagrams,
                           const step_context& step);

  /// Sends a member that is back its earlier failure, if the absence was long. It may not have received that claim: the
  /// refutation of a suspicion, or new tags, bring it back as well.
  void report_absence(const member_row& back, datagram_channel& datagrams, const step_context& step);

  void hash(detail::state_hash& into, time_point now) const {
    round_.hash(into, now);
    into.add(sent_);
  }

private:
  [[nodiscard]] bool may_send(const step_context& step);
  void ask_for_own_claim(const claim& heard, datagram_channel& datagrams, const step_context& step);

  cooldown round_;
  std::uint32_t sent_ = 0;  ///< in this round
};

}  // namespace artillery::membership
