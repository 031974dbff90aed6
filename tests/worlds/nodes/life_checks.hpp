#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "worlds/nodes/node_cluster.hpp"
#include "worlds/nodes/node_load.hpp"

namespace artillery::sim {

/// The invariants of the life cycle, for one chain and for a sharded cluster. Each has a mutant.
/// - N1: Soon after contact, no node serves a superseded chain.
/// - N2: At rest, all nodes report the same size.
/// - N3: At rest, the running replicas are the voters.
/// - N4: A leave loses no acknowledged key, fails no accepted entry, and pauses no write for long.
/// - N5: A chain with too few copies admits any usable node in time.
/// - N6: A lossy host never becomes the only replica.
/// - N7: When a resize has settled, every copy of the log is complete.
/// - N8: If no stream arrives, one replica soon goes on alone, also while datagrams are lost.
/// - N9: While two voters do not reach each other, no node may be stopped.
class life_checks {
public:
  /// `loads`: one for each chain with the users' data.
  life_checks(world& where, node_cluster& cluster, std::vector<const node_load*> loads);

  /// Runs the world until `flaw` returns an empty text. Fails the run, and returns false, if that takes longer.
  bool await(const std::string& rule, duration patience, const std::function<std::string()>& flaw);
  bool await_service(const std::string& rule, duration patience);
  /// N2, N3: all nodes serve and report this size, and it is the number of running replicas and of their votes.
  bool await_rest(std::size_t size);
  /// N2: all running nodes report this size.
  bool await_size(std::size_t size);
  /// Names a chain that lacks this number of running replicas.
  [[nodiscard]] std::string missing_copies(std::size_t size) const;

  /// N1: all calls that have begun since then were answered by the chain of this epoch.
  void check_one_chain(std::uint64_t epoch, time_point since);
  /// N4: a machine in service has each write that was acknowledged so far.
  void check_keys();
  /// N4: no write since then has taken long, except at nodes that have left.
  void check_pauses(time_point since);
  /// N6: since this epoch of each chain, the machine was never its only replica.
  void check_never_alone(const machine& at, const std::vector<std::uint64_t>& since);

  /// Of the nodes' own chain, and then of each data chain.
  [[nodiscard]] std::vector<std::uint64_t> epochs() const;
  [[nodiscard]] bool has_failed() const;

private:
  [[nodiscard]] std::string unserved(time_point since) const;
  [[nodiscard]] std::string misplaced_votes(std::size_t size) const;

  world& world_;
  node_cluster& cluster_;
  std::vector<const node_load*> loads_;
  std::vector<node_checks*> chains_;  ///< the nodes' own chain comes first
};

}  // namespace artillery::sim
