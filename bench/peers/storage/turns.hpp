#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "comparison.hpp"
#include "load.hpp"

namespace peers::storage {

/// A product and its load.
struct contender {
  std::string name;
  writer_maker clients = {};
  std::vector<pid_t> servers = {};  ///< whose processor time counts
  /// Stops the servers between their turns, since they would otherwise do work of their turn during the next ones.
  bool is_stopped_between = false;
  /// In place of clients and servers: a floor that measures itself for the given time.
  std::function<measurement(artillery::duration)> by_itself = {};
};

struct turn_plan {
  std::size_t rounds = 5;
  artillery::duration round = std::chrono::milliseconds{700};  ///< time of each contender in a round
  artillery::duration turn = std::chrono::milliseconds{40};
  /// After each turn, waits until the servers have finished the work that they have put off.
  bool lets_servers_finish = true;
};

/// Lets the contenders take short turns under the same load. The speed of a shared machine changes within seconds, and
/// this way all meet the same changes. The clients stay connected. Between their turns they read no answers, and so
/// send nothing.
[[nodiscard]] trial take_turns(const std::string& name, const std::vector<contender>& contenders, const load& wanted,
                               const turn_plan& plan, int interrupt);

}  // namespace peers::storage
