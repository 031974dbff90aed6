#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>

#include "artillery/sim/runner.hpp"
#include "sim/run_options.hpp"

namespace artillery::sim::running {

/// The command line or the corpus is invalid.
struct wrong_use : std::runtime_error {
  using std::runtime_error::runtime_error;
};

struct runner_arguments {
  std::optional<std::uint64_t> seed;
  std::optional<std::uint64_t> seeds;
  std::optional<std::uint64_t> first;
  std::optional<std::uint64_t> jobs;
  std::optional<duration> within;
  std::optional<std::string> corpus;
  run_options fixed;
  bool traces = false;
  bool shrinks = false;
  bool prints_hashes = false;
  bool wants_help = false;
};

/// `words` does not include the program's name. Throws `wrong_use`.
[[nodiscard]] runner_arguments parse_runner_arguments(std::span<const std::string> words);
[[nodiscard]] std::string runner_help(const std::string& program, const runner_options& options);

}  // namespace artillery::sim::running
