#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

#include "artillery/clock.hpp"
#include "artillery/replication/types.hpp"
#include "bench/workload.hpp"
#include "command_line/options.hpp"

namespace tool {

/// Measures a running chain.
struct bench_options {
  common_options common;
  bench::workload mix = bench::parse_workload(bench::default_workload);
  std::uint64_t objects = 10'000;
  std::size_t value_size = 100;
  std::uint64_t clients = 16;
  std::uint64_t depth = 1;
  artillery::duration length = std::chrono::seconds{10};
  artillery::replication::consistency consistency;
  bench::read_place read_at = bench::read_place::any;
  std::uint64_t seed = 1;
  std::string key_file;  ///< empty: none
};

}  // namespace tool
