#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/node_id.hpp"
#include "artillery/replication/types.hpp"
#include "node/chain_lives.hpp"

namespace artillery::detail {

/// The answers of a chain's nodes to the question whether they have a complete copy of its data now. The nodes are
/// asked because membership takes a while to notice that one has ended. Pure.
class chain_answers {
public:
  /// Payload of the question. Its topic is `node_config::ping_topic`.
  static constexpr std::string_view question = "epoch";
  /// Returns the answer of a node: the epoch of the view in which it has a complete copy; 0 if it has none.
  /// A replica that cannot write adds a leading zero, which older releases ignore.
  [[nodiscard]] static bytes answer_of(std::uint64_t epoch, bool is_blocked = false);
  /// Returns the answer of a replica that is no copy of the replicated log. Older releases read it as 0.
  [[nodiscard]] static bytes answer_without_log(replication::machine_state state);

  /// `own` is the node that asks.
  chain_answers(replication::view chain, const node_id& own);

  /// Returns the nodes to ask: all replicas and voters except `own`.
  [[nodiscard]] std::vector<node_id> nodes() const;
  void take(const node_id& from, std::string_view answer);
  void note_own_blocked() { blocked_.insert(own_); }
  /// Returns why no node can be stopped now; empty if any one of them can be. `wanted` is the number of replicas that
  /// the chain should have. `lives` provides the nodes' names.
  [[nodiscard]] std::string why_not_to_stop(std::size_t wanted, const chain_lives& lives) const;

private:
  replication::view chain_;
  node_id own_;
  /// No value: the node runs an older version, whose answer only shows that it is present.
  std::map<node_id, std::optional<std::uint64_t>> epochs_;
  std::map<node_id, replication::machine_state> without_log_;
  std::set<node_id> blocked_;
};

}  // namespace artillery::detail
