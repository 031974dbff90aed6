#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "base/state_hash.hpp"
#include "replication/chain/ledger.hpp"
#include "replication/chain/placement.hpp"
#include "replication/mutant.hpp"
#include "replication/replica_step.hpp"
#include "replication/views/authority_client.hpp"
#include "replication/views/learner_feed.hpp"
#include "replication/views/learner_feeds.hpp"
#include "replication/views/opening.hpp"
#include "replication/views/probe_rounds.hpp"

namespace artillery::replication {

/// When the tail commits (R5). A new tail first waits at a gate for the leases of excluded replicas (R8). A tail that
/// hands over to a learner freezes until the learner holds all its records (R9). Idle at other nodes.
class tail_role {
public:
  [[nodiscard]] const replication::opening& opening() const noexcept { return opening_; }
  [[nodiscard]] tail_state state(const placement& place) const noexcept;
  /// R5: only the tail commits. Once it has opened, it commits at once, unless it waits for disks.
  [[nodiscard]] bool commits_on_arrival(const placement& place) const noexcept {
    if (mutant(mutation::commit_in_the_middle) && place.has_predecessor()) return true;
    return place.is_tail() && opening_.commits() && !place.waits_for_disks();
  }

  // --- R8: the gate ---

  /// Returns whether this replica is a tail that may open at once.
  [[nodiscard]] bool begin_epoch(const view_transition& from, authority_client& authority, const replica_step& step);
  [[nodiscard]] bool is_gated(const placement& place) const noexcept { return place.is_tail() && !opening_.is_open(); }
  [[nodiscard]] bool is_due(const replica_step& step) const noexcept {
    return is_gated(step.place) && opening_.is_due(step.now);
  }
  void open() noexcept { opening_.open(); }
  void resign() noexcept {
    opening_.end();
    ended_.clear();
  }
  /// Asks the authority from time to time whether the excluded readers still hold leases.
  void ask_quiet(authority_client& authority, const replica_step& step) const;
  /// Returns whether the tail may open now.
  [[nodiscard]] bool on_quieted(const authority_quieted& answer, authority_client& authority, const replica_step& step);
  /// Likewise. A replica that begins anew has adopted the view that it names, and its lease has ended. It may exit
  /// before this replica adopts that view, so the report is kept.
  [[nodiscard]] bool note_former_name(const hello& peer, const replica_step& step);

  // --- R9: promotion ---

  /// Freezes if a learner is near and fast enough to catch up. Returns whether it did.
  [[nodiscard]] bool begin_promotion(const learner_feeds& feeds, const probe_rounds& probes, const ledger& data,
                                     const replica_step& step);
  [[nodiscard]] const std::optional<replica_id>& promoting() const noexcept { return promoting_; }
  /// Returns the view with that learner as its tail, once it has caught up.
  [[nodiscard]] std::optional<view> promotion(const learner_feeds& feeds, const placement& place) const;
  [[nodiscard]] bool has_waited_in_vain(const learner_feeds& feeds, const replica_step& step) const;
  void thaw(const replica_step& step);
  void hurry_promotion(time_point now) noexcept { promote_at_ = std::min(promote_at_, now); }

  /// `may_open`: the disks have what the opening exposes.
  [[nodiscard]] std::optional<time_point> next_deadline(bool may_open, const authority_client& authority,
                                                        const placement& place) const;
  void hash(detail::state_hash& into, time_point now, hash_scope scope) const;

private:
  /// A replica that holds no lease of this epoch or an earlier one.
  struct ended_reader {
    replica_id id;
    std::uint64_t epoch = 0;
  };

  void carry_ended_readers(const view& next);
  /// No reader is awaited any more. Returns whether the tail may open now.
  [[nodiscard]] bool confirm_gate(const replica_step& step);
  [[nodiscard]] bool has_caught_up(const learner_feed& feed, const placement& place) const noexcept;

  replication::opening opening_;
  std::vector<replica_id> awaited_;  // for a gate: excluded readers that may still hold a lease
  std::vector<ended_reader> ended_;  // only readers and learners of the view in force
  std::optional<replica_id> promoting_;
  duration freeze_max_{};    // for that learner, with its disk
  time_point promote_at_{};  // the earliest time for the next freeze
};

}  // namespace artillery::replication
