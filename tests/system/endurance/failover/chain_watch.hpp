#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "agents.hpp"
#include "artillery/clock.hpp"
#include "faults.hpp"

namespace failover {

/// A view that an agent has reported.
struct told_view {
  std::uint64_t epoch = 0;
  std::vector<std::string> replicas;  ///< ids, head first

  [[nodiscard]] bool lists(const std::string& id) const;
};

/// The state of the chain of some agents, according to their reports.
class chain_watch {
public:
  chain_watch(demo::agents& crowd, std::size_t length) : crowd_{crowd}, length_{length} {}

  /// The newest view that any agent has reported.
  [[nodiscard]] told_view newest() const;
  /// Whether the chain has all its replicas again, and each of them has reported the newest view.
  [[nodiscard]] bool is_whole() const;
  /// The agent at that position in the newest view. The view must have all replicas.
  [[nodiscard]] demo::agent& at(victim_role role) const;
  /// The agents in the newest view, head first.
  [[nodiscard]] std::vector<demo::agent*> replicas() const;
  /// Whether the others agree on a chain without this agent.
  [[nodiscard]] bool has_dropped(const demo::agent& victim) const;
  /// Number of different views that the agents have reported.
  [[nodiscard]] std::size_t views() const;
  /// The smallest number of replicas in the newest view and in all views reported since `moment`.
  [[nodiscard]] std::size_t shortest_since(artillery::time_point moment) const;

private:
  [[nodiscard]] demo::agent* find(const std::string& id) const;

  demo::agents& crowd_;
  std::size_t length_;
};

/// The newest view that this agent has reported, in its present run or an earlier one. Epoch 0 means that there is
/// none.
[[nodiscard]] told_view newest_view_of(const demo::agent& one);

}  // namespace failover
