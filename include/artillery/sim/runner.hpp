#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <iosfwd>
#include <string>
#include <vector>

#include "artillery/bytes.hpp"
#include "artillery/clock.hpp"
#include "artillery/sim/trial.hpp"

/// @file
/// Runs a test with many seeds, and shrinks, replays and keeps those that fail. Link `artillery::sim`.
///
///     void test(sim::trial& trial) { … }
///     int main(int argc, char** argv) { return sim::run_trials(test, argc, argv, std::cout); }

namespace artillery::sim {

/// Settings of the runner that belong to the test.
struct runner_options {
  std::uint64_t seeds = 200;  ///< default of `--seeds`
  std::string corpus = {};    ///< default of `--corpus`: a file of runs that failed once; empty: none
  /// Returns the text of a message for `--trace`. The message may be damaged. By default, the trace shows the bytes.
  std::function<std::string(bytes_view message)> describe = {};
  duration shrink_time_max = std::chrono::minutes{1};  ///< real time after which shrinking stops
  std::uint64_t events_max = 10'000'000;               ///< a trial with more events fails, since it may never end
};

/// Runs `test` as the command line says, and writes the report and all errors to `out`. `--help` lists the options.
///
/// Without options, runs the corpus and then the seeds from 1 on. The lowest seed that fails is shrunk, printed with
/// the command that replays it, and added to the corpus. A trial fails by `trial::fail` or by any other exception. The
/// first seed and a seed that fails run twice: the test fails if the two runs differ.
/// A fault may survive shrinking only because it shifts the timing of the others.
///
/// `test` runs on several threads at once, each with its own trial, unless `--jobs` is 1. So it must not change
/// variables that trials share.
/// Returns an exit code: 0 if all trials pass, 1 if one fails, 2 if the command line or the corpus is invalid.
[[nodiscard]] int run_trials(const std::function<void(trial&)>& test, int argc, const char* const* argv,
                             std::ostream& out, const runner_options& options = {});

/// The same for use in a test framework. `words` is the command line; the first word names the program.
[[nodiscard]] int run_trials(const std::function<void(trial&)>& test, const std::vector<std::string>& words,
                             std::ostream& out, const runner_options& options = {});

}  // namespace artillery::sim
