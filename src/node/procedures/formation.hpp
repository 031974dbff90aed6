#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "node/joined_chain.hpp"
#include "node/node_step.hpp"
#include "node/procedures/chain_bootstrap.hpp"

namespace artillery::detail {

/// Determines the chain of a node: founds one, finds one, or returns to the one that its directory was part of.
/// `chain_bootstrap` has the rules. This class connects them to the register and to the node's directory.
class formation {
public:
  formation(const node_step& step, const joined_chain& joined);

  void update(node_step& step);
  void on_reply(const node_reply& reply) noexcept { founding_result_ = reply.error; }

  /// Others reach the replica at another address from now on.
  void move(const endpoint& at) { bootstrap_.move(at); }
  /// A replica of the chain has answered.
  void reached(node_step& step);
  /// See `chain_bootstrap::knows_voters`.
  void knows_voters() noexcept { bootstrap_.knows_voters(); }
  /// This node has forced another chain in place of its own.
  void replace_chain(node_step& step);
  /// This node has left its register, and joins the chain with this genesis as a new node.
  void join_chain(const node_step& step, std::uint64_t genesis);

  /// Returns the tags through which the other nodes learn of this one's part.
  [[nodiscard]] membership::tag_map tags(const node_step& step) const;
  [[nodiscard]] const chain_bootstrap& bootstrap() const noexcept { return bootstrap_; }
  [[nodiscard]] bool has_begun_founding() const noexcept { return has_begun_founding_; }
  /// Returns the cluster in which the directory was used last, if that is another one.
  [[nodiscard]] const std::string& former_cluster() const noexcept { return former_cluster_; }
  /// Returns why the voters have refused the founding.
  [[nodiscard]] const std::optional<chain_conflict>& conflict() const noexcept { return conflict_; }

private:
  void watch_founders(node_step& step);
  void redraw_incarnation(node_step& step);
  void follow_register(const node_step& step);
  void found(node_step& step);
  void end_founding(std::error_code error, node_step& step);
  void store_genesis(node_step& step);

  chain_bootstrap bootstrap_;
  std::string former_cluster_;
  std::uint64_t stored_genesis_;  ///< under the name of this cluster
  bool has_begun_founding_ = false;
  bool publishes_empty_ = false;
  std::optional<std::uint64_t> renamed_from_;  ///< set while the replica takes another incarnation
  bool has_reached_ = false;                   ///< any chain, in this run
  std::optional<std::error_code> founding_result_;
  std::optional<chain_conflict> conflict_;
};

}  // namespace artillery::detail
