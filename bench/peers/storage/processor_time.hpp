#pragma once

#include <sys/types.h>

#include <chrono>
#include <ctime>
#include <map>
#include <vector>

#include "artillery/clock.hpp"
#include "measurement.hpp"

namespace peers::storage {

[[nodiscard]] inline double seconds(artillery::duration length) {
  return std::chrono::duration<double>(length).count();
}

/// Reads a clock such as CLOCK_THREAD_CPUTIME_ID.
[[nodiscard]] double seconds_on(clockid_t which);

/// Processor time that these processes have used together.
[[nodiscard]] double processor_seconds(const std::vector<pid_t>& processes);

/// Processor time that servers have used, in seconds.
struct server_time {
  double total = 0;
  std::map<pid_t, double> threads;
};

[[nodiscard]] server_time time_of(const std::vector<pid_t>& servers);

/// Sets `processor` and `thread_share`. `into.operations` must be the operations between both readings.
void add_server_time(measurement& into, const server_time& before, const server_time& after);

/// Measures the processor time of all processes except this one, its children and the kernel's threads.
class other_programs {
public:
  other_programs();
  /// Returns the share of one processor that they have used since the construction.
  [[nodiscard]] double share() const;

private:
  artillery::time_point began_;
  double used_before_;
};

}  // namespace peers::storage
