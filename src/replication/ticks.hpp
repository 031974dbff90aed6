#pragma once

#include "artillery/clock.hpp"
#include "artillery/replication/slots.hpp"
#include "artillery/replication/types.hpp"

// A tick is a multiple of an interval on the node's clock. The replicas of a node with many chains do their periodic
// work at ticks. The node then wakes once for all of them, and their frames to another node share a message.

namespace artillery::replication {

[[nodiscard]] inline bool is_root(const replica_config& config) noexcept {
  return config.is_always_busy && config.chain == root_chain;
}

[[nodiscard]] inline bool shares_ticks(const replica_config& config) noexcept {
  return config.is_one_of_many || is_root(config);
}

/// Returns the last tick up to and including `time`. Without a positive interval, each moment is a tick.
[[nodiscard]] constexpr time_point last_tick(time_point time, duration interval) noexcept {
  return interval > duration{0} ? time - time.time_since_epoch() % interval : time;
}

[[nodiscard]] constexpr time_point next_tick(time_point after, duration interval) noexcept {
  return last_tick(after, interval) + interval;
}

}  // namespace artillery::replication
