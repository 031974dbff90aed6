#pragma once

#include <sys/types.h>

#include <cstdint>
#include <vector>

namespace peers::replication {

/// The servers of a product that speaks the protocol of Redis.
struct addresses {
  std::vector<std::uint16_t> ports;  ///< where the load goes
  std::vector<pid_t> processes;      ///< whose processor time counts

  /// The same servers, with all load at the first or the last port.
  [[nodiscard]] addresses head() const { return {{ports.front()}, processes}; }
  [[nodiscard]] addresses tail() const { return {{ports.back()}, processes}; }
};

}  // namespace peers::replication
