#pragma once

#include <chrono>
#include <map>
#include <vector>

#include "artillery/node.hpp"

namespace artillery::admin {

/// Records how long each member has been in its state, as seen by this agent.
class state_times {
public:
  void note(const artillery::node_event& event);
  /// Forgets all other members. `known` is sorted by id.
  void keep(const std::vector<artillery::membership::member>& known);
  /// Time that a member has been in its state. Without an event about it, such as for this agent itself, since this
  /// object was created.
  [[nodiscard]] std::chrono::milliseconds since(const artillery::membership::member& who) const;

private:
  struct entry {
    artillery::membership::member_state state{};
    artillery::time_point at;
  };

  artillery::time_point begun_ = artillery::clock::now();
  std::map<artillery::node_id, entry> entered_;
};

}  // namespace artillery::admin
