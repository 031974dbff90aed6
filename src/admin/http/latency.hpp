#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "artillery/clock.hpp"

namespace artillery::admin::http {

enum class operation_kind : std::uint8_t { read, write };

/// Counts operations by the time that they took. Of many operations, only a sample is timed. Thread-safe.
class latency_histogram {
public:
  /// Upper bounds of the buckets. One more bucket has no bound.
  static constexpr std::array<std::uint64_t, 19> bounds_us{
      10,     25,     50,      100,     250,     500,       1'000,     2'500,     5'000,     10'000,
      25'000, 50'000, 100'000, 250'000, 500'000, 1'000'000, 2'500'000, 5'000'000, 10'000'000};

  struct totals {
    /// For each bucket, the operations in it and in all buckets before it.
    std::array<std::uint64_t, bounds_us.size() + 1> up_to{};
    artillery::duration sum{};
  };

  /// One of this many operations is timed, and counts as this many. 0 until the first call of `adapt`.
  [[nodiscard]] std::uint64_t stride() const noexcept { return stride_.load(std::memory_order_relaxed); }
  void add(artillery::duration taken, std::uint64_t weight) noexcept;
  /// Chooses the stride by the number of operations since the last call. Call it once a second, on one thread.
  void adapt() noexcept;
  [[nodiscard]] totals read() const noexcept;

private:
  static constexpr std::uint64_t samples_per_second = 1000;

  std::atomic<std::uint64_t> stride_{0};
  std::array<std::atomic<std::uint64_t>, bounds_us.size() + 1> counts_{};
  std::atomic<artillery::duration::rep> sum_{0};
  std::uint64_t count_before_ = 0;
};

/// The reads and writes that clients have sent to one server. Without HTTP, nothing is counted.
class latencies {
public:
  [[nodiscard]] latency_histogram& of(operation_kind kind) noexcept { return all_[static_cast<std::size_t>(kind)]; }

private:
  std::array<latency_histogram, 2> all_;
};

/// Times one operation, if it belongs to the sample.
class stopwatch {
public:
  stopwatch() noexcept = default;
  stopwatch(latency_histogram& into, std::uint64_t weight) noexcept
      : into_{&into}, weight_{weight}, begun_{artillery::clock::now()} {}

  /// Counts the operation, or so many that were carried out together.
  void stop(std::uint64_t count = 1) const noexcept {
    if (into_ != nullptr) into_->add(artillery::clock::now() - begun_, weight_ * count);
  }
  /// Returns a completion handler that counts the operation, and then calls `done`.
  template <class Handler>
  [[nodiscard]] auto stop_before(Handler done) const {
    return [watch = *this, done = std::move(done)](auto&&... results) {
      watch.stop();
      done(std::forward<decltype(results)>(results)...);
    };
  }

private:
  latency_histogram* into_ = nullptr;
  std::uint64_t weight_ = 0;
  artillery::time_point begun_{};
};

/// Selects the operations that are timed. Not thread-safe: each thread or strand has its own.
class latency_sampler {
public:
  explicit latency_sampler(latencies& into) noexcept : into_{into} {}

  [[nodiscard]] stopwatch start(operation_kind kind) noexcept {
    const std::uint64_t stride = into_.of(kind).stride();
    std::uint64_t& since_sample = skipped_[static_cast<std::size_t>(kind)];
    if (stride == 0 || ++since_sample < stride) return {};
    return {into_.of(kind), std::exchange(since_sample, 0)};
  }
  /// For an operation of the control socket. Times nothing unless it reads or writes objects.
  [[nodiscard]] stopwatch start_request(std::string_view op) noexcept {
    if (op == "get" || op == "read" || op == "scan") return start(operation_kind::read);
    return op == "put" || op == "cas" || op == "del" || op == "txn" ? start(operation_kind::write) : stopwatch{};
  }

private:
  latencies& into_;
  std::array<std::uint64_t, 2> skipped_{};
};

}  // namespace artillery::admin::http
