#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>

#include "bench/sampling.hpp"
#include "bench/workload.hpp"

namespace tool::bench {

struct request {
  operation what = operation::read;
  std::uint64_t object = 0;
  std::size_t length = 0;  ///< of a scan: the number of objects that it reads, from `object` on
};

/// Draws the requests of a workload. Objects have numbers from 0 on.
class request_source {
public:
  /// `objects`: how many exist at the start, at least one. `operations`: how many are planned, or 0 if that is unknown.
  request_source(const workload& wanted, std::uint64_t objects, std::uint64_t seed, std::uint64_t operations = 0);

  /// Returns a source for another thread. It has its own random numbers, but the same objects.
  [[nodiscard]] request_source fork(std::uint64_t seed) const;

  [[nodiscard]] request next();
  /// An insert was acknowledged. Other requests use its object only once all earlier inserts are acknowledged, too.
  void inserted(std::uint64_t object);
  /// Number of objects, including those that are being inserted.
  [[nodiscard]] std::uint64_t objects() const noexcept { return shared_->begun; }
  [[nodiscard]] const workload& mix() const noexcept { return wanted_; }

private:
  /// What all forks share.
  struct object_state {
    std::atomic<std::uint64_t> usable;  ///< all objects below this number exist
    std::atomic<std::uint64_t> begun;   ///< also counts those that are being inserted
    std::atomic<std::uint64_t> turn;    ///< of the sequential distribution
    std::mutex mutex;                   ///< for inserts
    std::deque<bool> is_acknowledged;   ///< for the objects from `usable` on
  };

  [[nodiscard]] std::uint64_t next_object();
  [[nodiscard]] std::uint64_t next_scrambled(std::uint64_t usable);
  [[nodiscard]] std::uint64_t next_in_hotspot(std::uint64_t count);
  [[nodiscard]] std::uint64_t next_exponential(std::uint64_t usable);

  workload wanted_;
  std::array<double, operation_names.size()> cumulative_shares_{};
  random_bits random_;
  zipf_sampler ranks_;
  length_sampler scan_lengths_;
  std::uint64_t initial_;
  std::uint64_t scrambled_range_;
  double mean_age_;  ///< of the exponential distribution, in objects
  std::shared_ptr<object_state> shared_ = std::make_shared<object_state>();
};

}  // namespace tool::bench
