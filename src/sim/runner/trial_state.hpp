#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "artillery/sim/trial.hpp"
#include "base/random.hpp"
#include "sim/run_options.hpp"

namespace artillery::sim {

struct trial::state {
  state(std::uint64_t given_seed, const run_options& given, std::uint64_t most_events)
      : seed{given_seed}, options{given}, events_max{most_events}, world{given_seed} {}

  /// Numbers the next fault or operation, and returns whether it takes place `after` this long.
  [[nodiscard]] bool takes_choice(duration after) {
    const bool is_left_out = std::binary_search(options.without.begin(), options.without.end(), choices++);
    return !is_left_out && (!options.time || after < *options.time);
  }
  /// Returns the random numbers for the next set of faults or operations.
  [[nodiscard]] detail::random next_stream(const std::string& purpose) {
    return detail::random{seed}.fork(purpose + std::to_string(streams[purpose]++));
  }
  /// Returns the text with the present time, as in a trace.
  [[nodiscard]] std::string stamped(const std::string& text) const {
    return std::to_string(world.now().time_since_epoch() / std::chrono::microseconds{1}) + " us: " + text;
  }

  std::uint64_t seed;
  const run_options& options;
  std::uint64_t events_max;
  std::uint64_t choices = 0;
  std::map<std::string, std::uint64_t> streams;
  std::optional<std::size_t> nodes;
  std::optional<std::string> violation;
  std::map<std::string, std::uint64_t, std::less<>> counters;
  std::vector<std::string> faults;  // that took place
  std::uint64_t operations = 0;     // likewise
  std::map<host, std::function<void()>> restarts;
  std::deque<std::function<void()>> invariants;
  sim::world world;  // last: its programs may use the trial when they end
};

}  // namespace artillery::sim
