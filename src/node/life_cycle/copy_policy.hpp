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

/// The question whether a chain can do without a node.
struct release_request {
  node_id node;
  std::size_t copies_min = 1;  ///< number of other copies that must remain
  /// The voters that work. If it is empty, votes do not count.
  std::vector<node_id> voters{};
  /// Nodes that may take a replica although their reports, if any, do not show that.
  std::vector<node_id> newcomers{};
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
  std::vector<node_id> successors{};  ///< nodes that could make up for the shortfall

  [[nodiscard]] bool is_safe() const noexcept { return lacks == shortfall::none; }
  /// If it is neither safe nor worth waiting, no running node can take the place.
  [[nodiscard]] bool is_worth_waiting() const noexcept { return !is_safe() && !successors.empty(); }
};

/// Judges a leave, a drain, a move or a shrink. Nodes that leave count neither as copies, voters nor successors, so two
/// of them never rely on each other, and never wait for each other. `reports` must include that of the node.
[[nodiscard]] release_verdict may_release(const release_request& asked, const replication::view& chain,
                                          const peer_reports& reports);

/// Whether a node may delete a copy that this view has dropped: all its replicas serve, and one is complete. It does
/// not wait for the others, since the node may need the space.
[[nodiscard]] bool may_delete(const replication::view& chain, const peer_reports& reports);

/// The epoch counts first: a head that was dropped may have many records that were never committed.
[[nodiscard]] bool is_fuller(const replication::version& one, const replication::version& other) noexcept;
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
