#include "bench/figures.hpp"

#include <numeric>
#include <utility>

namespace tool::bench {

latencies part::all() const {
  latencies sum;
  for (const latencies& each : by_operation) sum.add(each);
  return sum;
}

std::uint64_t total_of(const operation_counts& counts) {
  return std::accumulate(counts.begin(), counts.end(), std::uint64_t{0});
}

artillery::duration figures::length() const {
  return parts.empty() ? artillery::duration{} : parts.back().until;
}

std::uint64_t figures::succeeded() const {
  std::uint64_t count = 0;
  for (const part& one : parts) {
    for (const latencies& each : one.by_operation) count += each.count();
  }
  return count;
}

double figures::throughput() const {
  return parts.empty() ? 0 : static_cast<double>(succeeded()) / seconds_in(length());
}

latencies figures::all() const {
  latencies sum = unsent;
  for (const part& one : parts) sum.add(one.all());
  return sum;
}

bool figures::is_generator_late() const {
  return !parts.empty() && 2 * lateness.quantile(990) > all().quantile(990);
}

bool figures::has_generator_paused() const {
  if (parts.empty()) return false;
  if (rate == 0) return longest_pause > std::chrono::milliseconds{100} && 10 * longest_pause > length();
  return 100 * longest_pause > length() && 2 * longest_pause > all().quantile(990);
}

std::optional<bool> figures::is_generator_limit() const {
  if (is_generator_busy() || is_generator_late() || has_generator_paused()) return true;
  if (lacks_cpu()) return std::nullopt;
  return false;
}

system_description weakest_system(std::span<const figures> measurements, const system_description& otherwise) {
  const auto strength = [](const system_description& of) { return std::pair{of.is_durable, of.replicas}; };
  const system_description* weakest = nullptr;
  for (const figures& found : measurements) {
    for (const part& one : found.parts) {
      if (weakest == nullptr || strength(one.system) < strength(*weakest)) weakest = &one.system;
    }
  }
  return weakest == nullptr ? otherwise : *weakest;
}

}  // namespace tool::bench
