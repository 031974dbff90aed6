#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "artillery/endpoint.hpp"
#include "artillery/node_id.hpp"
#include "artillery/replication/view.hpp"

/// @file
/// Value types of `quorum_authority`.

namespace artillery::replication {

/// Deprecated name of `voter_address`. The type keeps this name, because existing programs may forward-declare it.
struct voter_place {
  node_id node;  ///< `quorum_config::node` of the voter
  endpoint at;   ///< its UDP endpoint

  friend bool operator==(const voter_place&, const voter_place&) = default;
};

/// Address of a voter: the node id, and the endpoint of that node's `quorum_authority`.
using voter_address = voter_place;

/// Snapshot of the state of a `quorum_authority`.
struct quorum_status {
  bool is_running = false;  ///< `quorum_authority::async_run` has started, and has not ended
  bool votes = false;       ///< true if this node has a voter whose last write succeeded
  /// Identifies the first view that the voters hold; 0 if there is none yet, or it is not known here.
  std::uint64_t genesis = 0;
  std::uint64_t epoch = 0;  ///< epoch of the newest view that this node's voter has accepted
  /// Voters that have not answered yet, while the chain is being founded.
  std::vector<node_id> missing;
  /// The `genesis` that this node's voter has stored; 0 if there is none yet. If another node founds the chain, this
  /// value can be known before `genesis` is.
  std::uint64_t voted_genesis = 0;
  /// Voters of the newest view that this node's voter has accepted. Empty if there is none.
  std::vector<node_id> voters = {};
  /// True if this node's voter has accepted a view after the chain's first one, or belongs to a forced chain. Such a
  /// chain may hold data.
  bool has_served = false;
  /// Voters whose nodes answer, but have lost the vote with their directory. A later view may no longer list them.
  std::vector<replica_id> lost = {};
};

/// A voter does not behave as configured. Each alarm is reported once for each voter and reason, and also logged as an
/// error.
struct quorum_alarm {
  /// What is wrong with the voter.
  enum class reason : std::uint8_t {
    /// The voter holds another first view, or cannot accept this one any more. Either the chain was founded twice, or
    /// its founding was never completed.
    other_genesis,
    /// The voter can never vote again. Either its directory was lost or replaced, or a damaged request has used up its
    /// ballots.
    voter_lost,
    voters_disagree,  ///< the voter was founded with a different list of voters than is configured here
    wrong_node,       ///< the process at the voter's endpoint has another node id than is configured
    /// The voter of this node cannot write to its disk. The voter retries by itself, and takes no part in view changes
    /// until a write succeeds. When a write succeeds, the recovery is logged and `quorum_status::votes` is true again.
    disk_failed
  };

  reason why{};   ///< for programs; `explanation` is for people
  node_id voter;  ///< the voter concerned, which may be this node
  /// Explains to operators what is wrong and what to do.
  std::string explanation;
};

/// Returns the name of an enumerator.
[[nodiscard]] std::string_view to_string(quorum_alarm::reason reason) noexcept;

/// Arguments of `quorum_authority::async_force_from_copy`: the copy with which a new chain begins.
struct surviving_copy {
  /// The newest view that this node knows of the lost chain. If it knows none: a view with only `chain`, the settings
  /// of the leases, and the highest `epoch` that the node has stored.
  view basis;
  member survivor;          ///< the replica with the copy, at its present address; `basis` need not list it
  bool is_passive = false;  ///< true if that replica has restarted from its disk, and has not served since
  endpoint voter_at;        ///< where other nodes reach the voter of this node

  // This constructor exists because g++ 12 destroys owning aggregates twice in the full expression of a `co_await`.
  surviving_copy() = default;
  /// Sets all members, in their order.
  surviving_copy(view known, const member& replica, bool passive, const endpoint& voter)
      : basis{std::move(known)}, survivor{replica}, is_passive{passive}, voter_at{voter} {}
};

/// Result of `quorum_authority::async_force`.
struct forced_register {
  view first;  ///< first view of the new register, with one replica, and with this node as the only voter
  /// Path of the file with this voter's state for the lost register. Empty if there is no such file.
  std::string kept;

  // This constructor exists because g++ 12 destroys owning aggregates twice in the full expression of a `co_await`.
  forced_register() = default;
  /// Sets `first` and `kept`.
  forced_register(view begun, std::string beside) : first{std::move(begun)}, kept{std::move(beside)} {}
};

/// A change of a chain's voters by one voter.
struct voter_change {
  node_id gone;         ///< voter that votes no more; none: a voter is only added
  voter_address added;  ///< new voter, and where it listens; none: a voter is only removed

  /// Replaces the voter `gone`. If the node of `added` is the same, the node lost its directory and votes again.
  [[nodiscard]] static voter_change replace(const node_id& gone, const voter_address& added) { return {gone, added}; }
  /// Adds a voter, and removes none.
  [[nodiscard]] static voter_change add(const voter_address& added) { return {{}, added}; }
  /// Removes a voter, and adds none.
  [[nodiscard]] static voter_change remove(const node_id& gone) { return {gone, {}}; }

  friend bool operator==(const voter_change&, const voter_change&) = default;
};

/// A change from one list of voters to any other, in one step. The lists need no common voter.
struct voter_hand_over {
  std::vector<member> from;  ///< `view::voters` from which the change was planned
  /// The next voters. One that stays is copied from `from`. A new one has incarnation 0, and must answer.
  std::vector<member> to;
  std::size_t answers_min = 0;  ///< number of next voters that must answer, if that is more than a majority
  std::uint64_t epoch = 0;      ///< if set, the change is made only from the view of this epoch

  // This constructor exists because g++ 12 destroys owning aggregates twice in the full expression of a `co_await`.
  voter_hand_over() = default;
  /// Sets `from`, `to` and `answers_min`.
  voter_hand_over(std::vector<member> present, std::vector<member> next, std::size_t answers = 0)
      : from{std::move(present)}, to{std::move(next)}, answers_min{answers} {}
};

}  // namespace artillery::replication
