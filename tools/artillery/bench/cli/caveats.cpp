#include "bench/cli/caveats.hpp"

#include <cmath>

#include "notation.hpp"

namespace tool::bench {

std::vector<std::string> caveats_of(const figures& found) {
  constexpr double sustained_share = 0.95;
  std::vector<std::string> all;
  if (found.parts.size() > 1) all.emplace_back("The chain changed during the run.");
  if (found.parts.size() <= 1 && found.has_system_changed)
    all.emplace_back(
        "The system's replicas or settings changed during the run, so its guarantees may have been weaker for a time.");
  if (!found.survey_problem.empty())
    all.push_back("The system did not report its replicas and settings, so its guarantees may have been weaker (" +
                  found.survey_problem + ").");
  if (found.evicted_keys != 0) all.push_back("The server has evicted " + std::to_string(found.evicted_keys) + " keys.");
  if (const std::uint64_t failed = total_of(found.failed))
    all.push_back(std::to_string(failed) +
                  " operations failed. They count neither as throughput nor in the percentiles.");
  if (const std::uint64_t absent = total_of(found.absent))
    all.push_back(std::to_string(absent) + " reads did not find their key.");
  if (found.ended_early.empty() && found.throughput() < sustained_share * static_cast<double>(found.rate))
    all.push_back("The rate of " + std::to_string(found.rate) +
                  " per second was not sustained. If the system has capacity left, raise --clients or --depth.");
  if (found.unsent.count() != 0)
    all.push_back(std::to_string(found.unsent.count()) +
                  " operations were due but never sent. The percentiles of this "
                  "rate include their wait until the end, so they are lower bounds.");
  if (found.is_generator_busy())
    all.push_back("A thread of the load generator used " + std::to_string(std::llround(100 * found.busiest_share)) +
                  " % of a CPU, so the system may be faster: raise --threads if this host has idle CPUs.");
  if (found.lacks_cpu())
    all.emplace_back(
        "The load generator waited for a CPU for more than a quarter of the time, so it may have been a limit.");
  if (found.has_generator_paused())
    all.push_back("The load generator itself paused for " + to_milliseconds(found.longest_pause) +
                  (found.rate == 0 ? ", which lowers the throughput." : ", which inflates the percentiles."));
  if (found.is_generator_late())
    all.push_back("The load generator itself sent 1 % of the operations " +
                  to_milliseconds(found.lateness.quantile(990)) +
                  " late or more, which inflates the percentiles: give it a CPU of its own.");
  return all;
}

}  // namespace tool::bench
