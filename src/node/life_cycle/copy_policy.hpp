#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "artillery/replication/types.hpp"
#include "node/life_cycle/peer_report.hpp"

// The one policy on copies and votes, for one chain and for many. Reports may be outdated, so whoever acts on a verdict
// does so by a change that is conditional on the view.

namespace artillery::detail {

/// Whether a replica of this view is a complete copy: it serves in the view, is healthy, and has the log if
/// `needs_log`.
[[nodiscard]] bool is_complete(const peer_report& replica, const replication::view& chain, bool needs_log) noexcept;

/// Returns how many copies that stay a leave must not go below. One copy of three would not survive the next fault.
[[nodiscard]] std::size_t copies_floor(std::size_t size, std::size_t replicas_min) noexcept;

/// The question whether a chain can do without a node.
struct release_request {
  node_id node;
  std::size_t copies_min = 1;  ///< number of other copies that must remain
  /// The voters that work. If it is empty, votes do not count.
  std::vector<node_id> voters{};
  /// Nodes that may take a replica although their reports, if any, do not show that.
  std::vector<node_id> newcomers{};
  std::vector<node_id> drained{};  ///< these take nothing, like those that the view keeps out
  /// Whether the chain can admit no copy without the node, although its view does not show that.
  bool is_table_voter = false;
};

/// What a chain would lack without a node.
enum class shortfall : std::uint8_t {
  none,
  copy,    ///< enough other replicas
  log,     ///< enough of them with a complete replicated log
  disk,    ///< one with the data on a disk
  health,  ///< enough of them with a working disk and store
  vote     ///< a majority of the voters
};

struct release_verdict {
  shortfall lacks = shortfall::none;
  std::vector<node_id> holders{};     ///< other replicas that stay, and have all that the node has stored
  std::vector<node_id> successors{};  ///< nodes that *offer* to make up for the shortfall
  bool is_last_copy = false;          ///< the node has data, and there are no `holders`
  bool is_vote_needed = false;        ///< the voters that stay are no majority

  [[nodiscard]] bool is_safe() const noexcept { return lacks == shortfall::none; }
  /// If it is neither safe nor worth waiting, no running node can take the place.
  [[nodiscard]] bool is_worth_waiting() const noexcept { return !is_safe() && !successors.empty(); }
};

/// Judges a leave, a drain, a move or a shrink. The node must have answered.
///
/// - Only fresh answers count as copies and votes.
/// - A node offers by answering that it stays and can host. The offer stands while the node is silent.
/// - Nodes that leave count neither as copies, voters nor successors. So two of them never rely on each other, and
///   never wait for each other.
[[nodiscard]] release_verdict may_release(const release_request& asked, const replication::view& chain,
                                          const survey_result& peers);

/// Whether a node may delete a copy that this view has dropped: all its replicas serve, and one is complete. It does
/// not wait for the others, since the node may need the space.
[[nodiscard]] bool may_delete(const replication::view& chain, const peer_reports& reports);

/// The epoch counts first: a head that was dropped may have many records that were never committed.
[[nodiscard]] bool is_fuller(const replication::version& one, const replication::version& other) noexcept;
/// Whether the other node proves that `own` lacks a committed record of their common history. A copy that ends in an
/// earlier epoch proves nothing: a recovery may have left it behind.
[[nodiscard]] bool has_more_committed(const peer_report& other, const peer_report& own) noexcept;
/// Returns the node with the best copy from which to continue a lost chain. A complete log counts first, so two nodes
/// never refer to each other. Then `own` wins, unless another node has a committed record that it lacks.
[[nodiscard]] node_id best_copy(const node_id& own, const peer_reports& reports);

/// Whether the node shows that it holds nothing of the chain with this view, whose replicas are gone. One that has just
/// started, or cannot read its disk, shows nothing.
[[nodiscard]] bool has_no_copy(const peer_report& of, const replication::view& chain) noexcept;

/// A chain that supersedes another one, as its voters report it.
struct successor_chain {
  lineage known;
  std::uint64_t epoch = 0;
  std::vector<node_id> voters{};
};

/// Returns the latest successor on which a majority of its voters agree. Reports of other nodes do not count.
[[nodiscard]] std::optional<successor_chain> find_successor(const lineage& own, const peer_reports& others);
/// Whether a node of a superseded chain must stop and keep its data, instead of joining the successor: the recovery may
/// have been a mistake, or the join would lose writes. `has_majority`: its own chain still has one.
[[nodiscard]] bool must_stop(const peer_report& own, const peer_reports& others, const lineage& successor,
                             bool has_majority);

}  // namespace artillery::detail
