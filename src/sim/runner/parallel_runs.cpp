#include "sim/runner/parallel_runs.hpp"

#include <sched.h>

#include <atomic>
#include <map>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

namespace artillery::sim::running {

namespace {

/// Passes results on in the order of the runs.
class in_order {
public:
  explicit in_order(const parallel_runs& plan) : plan_{plan} {}

  void finished(std::uint64_t at, run_result result) {
    const std::lock_guard lock{guard_};
    waiting_.emplace(at, std::move(result));
    for (auto next = waiting_.find(next_); next != waiting_.end(); next = waiting_.find(next_)) {
      plan_.take(next_, next->second);
      waiting_.erase(next);
      ++next_;
    }
  }

private:
  const parallel_runs& plan_;
  std::mutex guard_;
  std::map<std::uint64_t, run_result> waiting_;
  std::uint64_t next_ = 0;
};

}  // namespace

void run_in_parallel(const parallel_runs& plan) {
  in_order results{plan};
  std::atomic<std::uint64_t> next{0};
  const auto work = [&] {
    while (!plan.is_over()) {
      const std::uint64_t at = next++;
      if (at >= plan.count) return;
      results.finished(at, plan.run(at));
    }
  };
  std::vector<std::jthread> others;
  try {
    for (unsigned i = 1; i < plan.jobs && i < plan.count; ++i) others.emplace_back(work);
  } catch (const std::system_error&) {
    // Fewer threads give the same results.
  }
  work();
}

unsigned usable_processors() {
  cpu_set_t usable;
  return ::sched_getaffinity(0, sizeof usable, &usable) == 0 ? static_cast<unsigned>(CPU_COUNT(&usable)) : 1;
}

std::function<bool()> time_limit(std::chrono::nanoseconds length) {
  return
      [length, start = std::chrono::steady_clock::now()] { return std::chrono::steady_clock::now() - start >= length; };
}

}  // namespace artillery::sim::running
