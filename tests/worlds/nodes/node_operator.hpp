#pragma once

#include <string_view>
#include <vector>

#include "worlds/nodes/node_cluster.hpp"

namespace artillery::sim {

/// An operator who reads the status of the nodes, and does what it says.
class node_operator {
public:
  node_operator(world& where, node_cluster& cluster) noexcept : world_{where}, cluster_{cluster} {}

  /// Follows one piece of advice, and runs the world until that is done. Returns false if there is none.
  /// `are_all_up`: all machines run and reach each other, so the command must be accepted. Otherwise the operator
  /// wrongly takes nodes that are away for lost.
  bool follow_advice(bool are_all_up);
  /// The same, only for the advice on two chains that both serve.
  bool keep_one_chain();
  /// Returns false if no recovery has stopped a node that has other writes.
  bool choose_side();
  /// The same, only for the advice to a restored node beside a chain.
  bool discard_unused_backups();
  /// The same, only for the advice on a voter that is lost or missing.
  bool replace_voter();

private:
  /// Returns the running nodes whose status has this text, the one with the most complete copy first.
  [[nodiscard]] std::vector<machine*> saying(std::string_view text) const;
  [[nodiscard]] bool uses_recover() const;
  bool recover(const std::string& step, bool must_succeed);
  void choose_side(const std::vector<machine*>& stopped);
  void empty_directories(const std::vector<machine*>& of);
  template <class Command>
  bool run_command(const std::string& step, machine& at, bool must_succeed, Command command);

  world& world_;
  node_cluster& cluster_;
};

}  // namespace artillery::sim
