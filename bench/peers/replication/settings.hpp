#pragma once

#include <cstddef>

#include "turns.hpp"

namespace peers::replication {

struct settings {
  storage::turn_plan plan;
  std::size_t objects = 1'000'000;  ///< in the rows `memory` and `restart`
  unsigned share = 10;              ///< percent of one processor for each agent with a limit
};

}  // namespace peers::replication
