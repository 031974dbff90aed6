#pragma once

#include <cstddef>
#include <cstdint>
#include <random>
#include <set>

#include "bench/workload.hpp"

namespace tool::bench {

struct request {
  operation what = operation::read;
  std::uint64_t object = 0;
  std::size_t length = 0;  ///< of a scan: the most objects that it reads, from `object` on
};

/// Draws the requests of a workload. Objects have numbers from 0 on.
class request_source {
public:
  /// `objects`: how many exist at the start, at least one.
  request_source(const workload& wanted, std::uint64_t objects, std::uint64_t seed);

  [[nodiscard]] request next();
  /// An insert was acknowledged. Other requests use its object only from now on.
  void inserted(std::uint64_t object) { inserting_.erase(object); }

private:
  [[nodiscard]] std::uint64_t next_object();
  [[nodiscard]] std::uint64_t next_rank(std::uint64_t count);

  workload wanted_;
  std::mt19937_64 random_;
  std::uint64_t objects_;  ///< including those that are being inserted
  std::set<std::uint64_t> inserting_;
  std::uint64_t turn_ = 0;
};

}  // namespace tool::bench
