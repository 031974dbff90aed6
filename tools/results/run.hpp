#pragma once

#include <optional>
#include <string>
#include <vector>

#include "results/row.hpp"

namespace results {

/// In seconds since 1970.
struct time_span {
  double from = 0;
  double until = 0;
};

/// What a reader needs in order to judge a run and to repeat it. An empty text means "unknown".
struct run_context {
  std::string benchmark = {};
  std::string command = {};
  std::string date = {};
  std::string commit = {};   ///< `./dev bench` adds "-dirty" if the tree had changes
  std::string machine = {};  ///< CPUs, architecture and kernel version
  std::string compiler = {};
  std::string optimization = {};
  named_texts settings = {};               ///< those that apply to all rows
  std::string error = {};                  ///< why the run is incomplete
  std::optional<time_span> measured = {};  ///< when the measurements began and ended
};

/// The content of one result file.
///
///     auto run = results::start_run("codec");
///     run.add({"Messages", "Time to encode 100 bytes", "artillery", 45.5, "ns", results::lower});
///     run.print();
struct run {
  run_context context = {};
  std::vector<row> rows = {};

  /// A value that is not finite becomes an incomplete round.
  void add(row figure);
  /// Adds a copy of `figure` for the value of each round.
  void add(row figure, const std::vector<double>& rounds);
  /// Returns the result file, with one line for each row.
  [[nodiscard]] std::string json() const;
  /// Writes `json()` to standard output. Throws `std::runtime_error` if that fails.
  void print() const;
};

/// Returns an empty run with the date and this machine. `./dev bench` adds the command, the commit and the build.
[[nodiscard]] run start_run(std::string benchmark, named_texts settings = {});

}  // namespace results
