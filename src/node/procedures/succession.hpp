#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "node/node_step.hpp"
#include "node/procedures/chain_bootstrap.hpp"
#include "node/survey/survey_rounds.hpp"

namespace artillery::detail {

/// Writes the lineage, and then the genesis of a chain to join, to the node's directory. It repeats failed writes.
class succession_files {
public:
  explicit succession_files(const lineage& stored) noexcept : stored_{stored} {}

  /// Returns whether the directory has both. `next` may be 0.
  bool update(const lineage& known, std::uint64_t next, node_step& step);
  void on_reply(std::error_code error);
  /// Of the last write, until it is repeated.
  [[nodiscard]] std::error_code error() const noexcept { return error_; }

private:
  struct content {
    lineage known;
    std::uint64_t next = 0;
  };

  content stored_;
  std::optional<content> storing_;
  std::error_code error_;
  std::optional<time_point> retries_at_;
};

/// Takes a node from a chain that a recovery has replaced to its successor. It keeps the `lineage` of the node's chain.
///
/// The node stops serving, drops its vote, and joins the successor, where its replica sets aside what that lacks. It
/// stays *stopped* instead if it has such writes, and either cannot set them aside, or its chain still had a majority:
/// the recovery may have been a mistake. An operator then chooses, by a recovery at the side to keep.
/// The successor of a root is the root of the rebuilt table.
class succession {
public:
  explicit succession(const lineage& stored) noexcept : lineage_{stored}, files_{stored} {}

  /// `table`: with many chains, that of this node. Returns the genesis of the successor once, when the node may join
  /// it.
  [[nodiscard]] std::optional<std::uint64_t> update(node_step& step, const chain_bootstrap& chain, std::uint64_t table);
  void describe(node_step& step) const noexcept { step.lineage = lineage_; }
  void on_reply(const node_reply& reply);
  /// Records that this node is about to force a chain from this copy, and returns whether the directory has that. So a
  /// forced chain supersedes the former one, whenever the node crashes.
  bool prepare_force(const replication::version& fork, node_step& step);
  /// Makes the chain `own` the successor of the former one, if this node has forced it and serves it.
  void follow_force(std::uint64_t own, node_step& step);
  /// The operator keeps this node's chain, so `stopped_nodes` must join it.
  void overrule();
  /// Returns whether the directory is up to date.
  bool store(node_step& step);
  [[nodiscard]] std::error_code store_error() const noexcept { return files_.error(); }

  /// Whether the node must use no chain for now.
  [[nodiscard]] bool is_detached() const noexcept { return is_stopped() || is_joining(); }
  [[nodiscard]] bool is_stopped() const noexcept { return lineage_.is_stopped && !is_joining() && !is_adopting_; }
  [[nodiscard]] bool is_joining() const noexcept { return next_ != 0; }
  /// Set while the node is stopped.
  [[nodiscard]] const std::optional<chain_conflict>& conflict() const noexcept { return conflict_; }
  /// The nodes that have stopped because this node's chain supersedes theirs, and that it has not overruled.
  [[nodiscard]] const std::vector<node_id>& stopped_nodes() const noexcept { return stopped_nodes_; }
  /// The newest epoch of the chain that has superseded this node's one; 0: none is known.
  [[nodiscard]] std::uint64_t successor_epoch() const noexcept { return successor_epoch_; }

private:
  void follow_root(node_step& step, std::uint64_t own, std::uint64_t table);
  void follow_lineage(node_step& step, const chain_bootstrap& chain);
  void learn(const peer_reports& reports);
  void yield(const peer_reports& reports, node_step& step);
  void begin_anew(const lineage& known);

  lineage lineage_;
  succession_files files_;
  survey_rounds survey_{std::chrono::milliseconds{500}};
  bool has_learned_ = false;            ///< the lineage, from another node of the chain
  std::uint64_t rival_generation_ = 0;  ///< the highest of the other chains of this lineage
  std::uint64_t successor_epoch_ = 0;
  std::vector<node_id> stopped_nodes_;
  std::optional<chain_conflict> conflict_;

  std::uint64_t next_ = 0;    ///< genesis of the chain that the node is about to join
  bool is_adopting_ = false;  ///< it votes on a chain that it has forced, but is no replica of it yet
};

/// Explains the choice to the operator at the side that serves. Empty if there are no `stopped` nodes.
[[nodiscard]] std::string explain_stopped_nodes(const std::vector<node_id>& stopped, const chain_lives& lives);

}  // namespace artillery::detail
