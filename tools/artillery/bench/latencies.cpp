#include "bench/latencies.hpp"

#include <algorithm>
#include <bit>
#include <cmath>

namespace tool::bench {
namespace {

constexpr std::uint64_t buckets_per_doubling = 128;

std::size_t bucket_of(std::uint64_t ticks) noexcept {
  const auto dropped_bits = static_cast<unsigned>(std::bit_width(ticks / (2 * buckets_per_doubling)));
  return dropped_bits * buckets_per_doubling + (ticks >> dropped_bits);
}

std::uint64_t largest_in(std::size_t bucket) noexcept {
  const std::uint64_t dropped_bits = std::max<std::uint64_t>(bucket / buckets_per_doubling, 1) - 1;
  return ((bucket - dropped_bits * buckets_per_doubling + 1) << dropped_bits) - 1;
}

}  // namespace

void latencies::add(artillery::duration taken, std::uint64_t times) {
  const std::size_t bucket = bucket_of(static_cast<std::uint64_t>(taken.count()));
  if (bucket >= buckets_.size()) buckets_.resize(bucket + 1);
  buckets_[bucket] += times;
  count_ += times;
  total_ticks_ += static_cast<double>(taken.count()) * static_cast<double>(times);
  shortest_ = std::min(shortest_, taken);
  longest_ = std::max(longest_, taken);
}

void latencies::add(const latencies& other) {
  buckets_.resize(std::max(buckets_.size(), other.buckets_.size()));
  for (std::size_t bucket = 0; bucket < other.buckets_.size(); ++bucket) buckets_[bucket] += other.buckets_[bucket];
  count_ += other.count_;
  total_ticks_ += other.total_ticks_;
  shortest_ = std::min(shortest_, other.shortest_);
  longest_ = std::max(longest_, other.longest_);
}

latencies latencies::share(double fraction) const {
  latencies some;
  std::uint64_t seen = 0;
  for (std::size_t bucket = buckets_.size(); bucket-- > 0;) {
    seen += buckets_[bucket];
    const auto wanted = static_cast<std::uint64_t>(std::ceil(fraction * static_cast<double>(seen)));
    if (wanted > some.count_)
      some.add(std::min(longest_, artillery::duration{largest_in(bucket)}), wanted - some.count_);
  }
  return some;
}

artillery::duration latencies::shortest() const noexcept {
  return count_ == 0 ? artillery::duration{} : shortest_;
}

artillery::duration latencies::mean() const noexcept {
  return artillery::duration{count_ == 0 ? 0 : std::llround(total_ticks_ / static_cast<double>(count_))};
}

artillery::duration latencies::quantile(std::uint64_t thousandths) const noexcept {
  std::uint64_t seen = 0;
  for (std::size_t bucket = 0; bucket < buckets_.size(); ++bucket) {
    seen += buckets_[bucket];
    if (1000 * seen >= thousandths * count_) return std::min(longest_, artillery::duration{largest_in(bucket)});
  }
  return longest_;
}

}  // namespace tool::bench
