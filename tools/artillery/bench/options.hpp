#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "artillery/clock.hpp"
#include "artillery/replication/types.hpp"
#include "bench/peers/peer.hpp"
#include "bench/workload.hpp"
#include "command_line/options.hpp"

namespace tool {

/// Measures a running chain, or another system.
struct bench_options {
  static constexpr std::uint64_t objects_max = 1'000'000'000;
  static constexpr std::uint64_t operations_max = 1'000'000'000'000;
  /// A chain has 4,096 sessions by default. Half of them stay for its other clients.
  static constexpr std::uint64_t clients_max = 2048;
  static constexpr std::uint64_t threads_max = 256;
  static constexpr std::uint64_t rate_max = 100'000'000;
  static constexpr std::size_t value_size_max = std::size_t{64} << 20U;
  static constexpr std::chrono::seconds default_length{10};

  common_options common;
  bench::peer_options peer;
  bench::workload mix = bench::parse_workload(bench::default_workload);
  std::uint64_t objects = 10'000;
  bench::record_layout record;
  std::uint64_t clients = 16;
  std::uint64_t depth = 1;
  std::uint64_t threads = 1;  ///< of the load generator; at most `clients`
  /// A measurement ends at the first of these two limits. At least one is set.
  std::optional<artillery::duration> length;
  std::optional<std::uint64_t> operations;
  artillery::duration warmup{};  ///< before each measurement
  /// In operations per second, one for each measurement. Empty means a closed loop. The measurements run in this order
  /// on the same keys, and each starts without a backlog.
  std::vector<std::uint64_t> rates;
  artillery::replication::consistency consistency;
  bench::read_place read_at = bench::read_place::any;
  /// Fixes the random choices. They also depend on `threads`, and on when inserts are acknowledged.
  std::uint64_t seed = 1;
  std::string key_file;  ///< empty: none. It is read only at the start
  std::string label;     ///< name of the system in the results; empty: its own
  std::string title;     ///< name of the load in the results; empty: its shares
  bool keeps_objects = false;
  bool prints_ycsb_summary = false;
  bool prints_progress = false;
  std::vector<std::string> notes;  ///< on how the properties were understood
};

}  // namespace tool
