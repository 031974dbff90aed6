#pragma once

#include <cstddef>

#include "sim/protocols/history.hpp"

namespace failover {

/// What the clients of a whole run saw.
struct outcome {
  artillery::sim::history operations;   ///< of all clients
  artillery::sim::history final_reads;  ///< last reads of every object at every replica; also in `operations`
  std::size_t damaged = 0;              ///< values that differ from what was written
  std::size_t failed = 0;               ///< failed reads and writes of the permanent clients
  std::size_t acknowledged = 0;         ///< acknowledged writes
};

}  // namespace failover
