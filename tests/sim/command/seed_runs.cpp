#include "seed_runs.hpp"

#include "sim/runner/parallel_runs.hpp"

namespace simulator {

namespace sim = artillery::sim;

void run_seeds(const run_plan& plan, const seed_result& take) {
  const auto is_late = sim::running::time_limit(plan.within.value_or(std::chrono::nanoseconds::max()));
  sim::running::run_in_parallel(
      {.count = plan.seeds.size(),
       .jobs = plan.jobs,
       .is_over = [&] { return is_late() || (plan.is_over && plan.is_over()); },
       .run = [&](std::uint64_t at) { return run_guarded(plan.where, plan.seeds[at], plan.fixed); },
       .take = [&](std::uint64_t at, const sim::run_result& result) { take(plan.seeds[at], result); }});
}

}  // namespace simulator
