#pragma once

#include <cstddef>
#include <string>

#include "addresses.hpp"
#include "artillery/clock.hpp"
#include "measurement.hpp"
#include "servers.hpp"

namespace peers::replication {

/// Requests that each port of a run gets.
struct request_load {
  std::string command;  ///< "get" or "set", of objects with 100 bytes
  std::size_t clients = 1;
  std::size_t depth = 1;  ///< requests that each client sends at once
};

/// Runs Debian's redis-benchmark, one for each port at the same time. The functions throw tool::failure.
class redis_benchmark {
public:
  redis_benchmark(storage::place at, addresses to, request_load wanted);

  /// Sends this many requests to each port.
  [[nodiscard]] storage::measurement send(std::size_t requests) const;
  /// Sends requests for about this time. The program takes only a number of requests, so the rate of the previous run
  /// determines it. A run that takes less than half of the time is discarded.
  [[nodiscard]] storage::measurement send_for(artillery::duration length);

private:
  storage::place at_;
  addresses to_;
  request_load wanted_;
  double per_second_ = 0;  // at each port, in the previous run
};

/// Writes the objects that redis-benchmark reads.
void fill_for_redis_benchmark(const storage::place& at, const addresses& to);

}  // namespace peers::replication
