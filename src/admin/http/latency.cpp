#include "admin/http/latency.hpp"

#include <algorithm>
#include <chrono>

namespace artillery::admin::http {

void latency_histogram::add(artillery::duration taken, std::uint64_t weight) noexcept {
  const auto microseconds = static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::microseconds>(taken).count());
  const auto bucket = std::lower_bound(bounds_us.begin(), bounds_us.end(), microseconds) - bounds_us.begin();
  counts_[static_cast<std::size_t>(bucket)].fetch_add(weight, std::memory_order_relaxed);
  sum_.fetch_add(taken.count() * static_cast<artillery::duration::rep>(weight), std::memory_order_relaxed);
}

void latency_histogram::adapt() noexcept {
  const std::uint64_t count = read().up_to.back();
  stride_.store(1 + (count - std::exchange(count_before_, count)) / samples_per_second, std::memory_order_relaxed);
}

latency_histogram::totals latency_histogram::read() const noexcept {
  totals now{.sum = artillery::duration{sum_.load(std::memory_order_relaxed)}};
  std::uint64_t count = 0;
  for (std::size_t i = 0; i < counts_.size(); ++i) now.up_to[i] = count += counts_[i].load(std::memory_order_relaxed);
  return now;
}

}  // namespace artillery::admin::http
