#pragma once

#include <sys/types.h>

#include <chrono>
#include <ctime>
#include <map>
#include <vector>

#include "artillery/clock.hpp"

namespace peers::storage {

[[nodiscard]] inline double seconds(artillery::duration length) {
  return std::chrono::duration<double>(length).count();
}

/// Reads a clock such as CLOCK_THREAD_CPUTIME_ID.
[[nodiscard]] double seconds_on(clockid_t which);

/// Returns how long this thread has waited for a CPU, or 0 if the kernel does not count that.
[[nodiscard]] double run_queue_seconds();

/// Processor time that these processes have used together.
[[nodiscard]] double processor_seconds(const std::vector<pid_t>& processes);

/// CPU seconds by thread id.
using thread_times = std::map<pid_t, double>;

[[nodiscard]] thread_times thread_seconds(const std::vector<pid_t>& processes);

/// Returns the busiest thread's percentage of the CPU time that the two busiest used between these readings.
[[nodiscard]] double busiest_thread_percent(const thread_times& before, const thread_times& after);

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
