#pragma once

#include <chrono>
#include <cstdint>
#include <functional>

#include "sim/run_result.hpp"

namespace artillery::sim::running {

struct parallel_runs {
  std::uint64_t count = 0;
  unsigned jobs = 1;
  std::function<bool()> is_over;                               ///< if true, no new run starts; called by all threads
  std::function<run_result(std::uint64_t)> run;                ///< must not throw; called by all threads
  std::function<void(std::uint64_t, const run_result&)> take;  ///< called for one result at a time, in order
};

/// Performs the runs from 0 to `count` - 1 on several threads.
void run_in_parallel(const parallel_runs& plan);

/// Returns the number of processors that this process may use.
[[nodiscard]] unsigned usable_processors();

/// Returns a function that tells whether this much real time has passed.
[[nodiscard]] std::function<bool()> time_limit(std::chrono::nanoseconds length);

}  // namespace artillery::sim::running
