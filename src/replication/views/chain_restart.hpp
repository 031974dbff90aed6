#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/state_hash.hpp"
#include "replication/chain/ledger.hpp"
#include "replication/chain/placement.hpp"
#include "replication/replica_step.hpp"
#include "replication/views/authority_client.hpp"
#include "replication/views/restart_election.hpp"

namespace artillery::replication {

/// When a node continues a chain alone in which no replica serves: by itself after a restart from its disk (R14), or at
/// an operator's request when all replicas are gone.
///
/// A passive replica that cannot compare its log with all others waits for 3 to 4 times `failed_after`, plus twice
/// `authority_timeout`. A replica that serves would have dropped it by then.
class chain_restart {
public:
  void begin_epoch();
  void forget_view();
  /// Epoch of the view of itself alone that this process proposed; 0: none.
  [[nodiscard]] std::uint64_t alone_epoch() const noexcept { return alone_epoch_; }

  // --- R14: a passive replica ---

  /// The view lists this replica, but it takes no part. It asks the other replicas to continue without it. If none
  /// serves, the one with the longest log continues alone.
  void begin_election(const ledger& data, const replica_step& step);
  [[nodiscard]] bool asks_to_be_dropped(const placement& place) const noexcept {
    return place.is_passive() && election_.has_peers();
  }
  [[nodiscard]] restart_election& election() noexcept { return election_; }
  /// Whether another replica's answer shows that this one has lost committed records, and so must begin anew.
  [[nodiscard]] bool is_proven_damaged(const welcome& peer, const authority_client& authority,
                                       const placement& place) const;
  /// No running node has a committed record that this replica lacks: see `replica_config::awaits_comparison`.
  void confirm_copy() noexcept { is_copy_confirmed_ = true; }
  /// Returns the view of this replica alone, when it is time to propose it.
  [[nodiscard]] std::optional<view> stand_alone(const authority_client& authority, const replica_step& step);
  [[nodiscard]] std::optional<time_point> stands_alone_at(const authority_client& authority, const placement& place,
                                                          const replica_config& config) const noexcept;

  // --- a requested restart ---

  /// Returns why this node cannot begin the chain again, if it cannot.
  [[nodiscard]] std::optional<errc> objection(const ledger& data, const replica_step& step) const;
  /// A restart was requested, so each replica is asked once more.
  void ask_all_again() noexcept { unanswered_.clear(); }
  /// Returns a replica of this view that has not yet failed to answer since a restart was requested.
  [[nodiscard]] const member* still_to_ask(const placement& place) const noexcept;
  void note_answer(const welcome& peer, const replica_step& step);
  void note_unanswered(const endpoint& by);
  /// Returns when the chain begins again with this node. Nothing unless that was requested and no replica of the view
  /// answers.
  [[nodiscard]] std::optional<time_point> restarts_at(std::optional<time_point> asked_at,
                                                      const authority_client& authority, const placement& place,
                                                      const replica_config& config) const noexcept;
  /// Returns the view to propose at that time. Nothing while too many may still hold leases.
  [[nodiscard]] std::optional<view> begin_again(const placement& place, bool has_disk);

  void hash(detail::state_hash& into, time_point now, hash_scope scope) const;

private:
  restart_election election_;
  std::uint64_t alone_epoch_ = 0;
  bool is_copy_confirmed_ = false;
  std::optional<time_point> replica_answered_at_;  // when a replica of the view last answered
  std::vector<endpoint> unanswered_;  // replicas of the view that did not answer since a restart was requested
};

}  // namespace artillery::replication
