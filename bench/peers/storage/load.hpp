#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "clients.hpp"
#include "place.hpp"
#include "results/row.hpp"

namespace peers::storage {

/// A closed-loop load.
struct load {
  std::size_t clients = 1;
  std::size_t depth = 1;  ///< operations that each client keeps in flight
  /// Length of a turn in `take_turns`. It must be several times the latency of the slowest system.
  artillery::duration turn = std::chrono::milliseconds{80};
  /// Time after the first reply that does not count.
  artillery::duration warm_up = std::chrono::milliseconds{300};

  /// Such as "4 clients, pipeline depth 64".
  [[nodiscard]] std::string text() const;
};

struct schedule {
  std::size_t rounds = 5;
  artillery::duration round = std::chrono::seconds{1};  ///< measured time of each contender in a round
  bool has_whole_rounds = false;  ///< otherwise a round consists of short turns, where the load allows that
};

/// The figures of one contender in one round.
struct measurement {
  double per_second = 0;
  std::map<double, double> latencies = {};  ///< percentiles, in microseconds
  double server_time = 0;                   ///< CPU microseconds of all servers per operation
  double generator_cpu = 0;                 ///< share of one CPU that the clients used
  double generator_wait = 0;                ///< share of the time in which they waited for a CPU
  double busiest_thread = 0;                ///< its percentage of the CPU time of the two busiest server threads
  double background_per_second = 0;
};

/// A system under a load.
struct contender {
  results::row row;  ///< the fields that describe the system, and its targets
  client_maker clients = {};
  std::vector<pid_t> processes = {};  ///< whose CPU time counts
  std::size_t load_factor = 1;        ///< multiplies the number of clients
  /// Makes one more client, which paces itself after the first `send`. Its operations are counted separately.
  client_maker background = {};
  /// Replaces the clients of a floor that measures itself. It runs for the given time, and returns its rate.
  std::function<double(artillery::duration)> measure_rate = {};
  std::vector<measurement> rounds = {};
};

/// Measures the contenders in short turns, so that all meet the same changes in the speed of a shared host. The clients
/// stay connected. Between their turns they read no replies, and so send nothing. With `has_whole_rounds`, it calls
/// `run_in_sequence` instead.
void take_turns(const place& at, const schedule& plan, const load& with, std::vector<contender>& contenders);

/// Measures the contenders one after another, for loads that cannot be suspended. Each measurement has new clients,
/// and is followed by a pause as long as the warm-up.
void run_in_sequence(const place& at, const schedule& plan, const load& with, std::vector<contender>& contenders);

/// Runs a load until `goes_on` returns false, which is called every few milliseconds.
void run_while(const place& at, const client_maker& make, const load& with, const client::completed& observe,
               const std::function<bool()>& goes_on);

/// Completes exactly this many operations, as fast as one client can.
void fill(const place& at, const client_maker& make, std::size_t count);

}  // namespace peers::storage
