#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "artillery/clock.hpp"
#include "room.hpp"
#include "sim/run_options.hpp"

/// The parsed command line of the simulator.
namespace simulator {

enum class output_format : std::uint8_t { table, json, jsonl };

/// `chain`, `membership` and so on: runs seeds of one kind of simulation.
struct seeds_arguments {
  std::string room;
  std::uint64_t seeds = 200;
  std::uint64_t first = 1;
  std::vector<std::uint64_t> named = {};  ///< if not empty, only these seeds
  bool fresh = false;
  artillery::sim::run_options fixed;
  std::vector<std::pair<std::string, double>> at_least = {};  ///< figures of the summary, and their minimum
  std::optional<artillery::duration> within;                  ///< starts no new seed after this time
  std::string mutant;
  unsigned jobs = 1;
  bool hashes = false;
  std::optional<std::string> trace;  ///< a file; empty or `-`: standard output
  output_format format = output_format::table;
};

/// `shrink <kind> --seed S`: finds the smallest run of a seed that still fails.
struct shrink_arguments {
  std::string room;
  std::uint64_t seed = 0;
  artillery::sim::run_options fixed;
  std::string mutant;
  artillery::duration within{};
  std::string expected;  ///< the name of an expected failure; empty: the first violation
};

/// `expected`: runs the seeds of the expected failures.
struct expected_arguments {
  unsigned jobs = 1;
};

/// `mutants [kind]`: shows that the checks find each mutant.
struct mutants_arguments {
  std::string room;                       ///< empty: all
  std::vector<std::string> mutants = {};  ///< empty: all
  std::uint64_t seeds_max = 10'000;
  bool record = false;  ///< save the seeds that found the mutants
  std::string folder;
  unsigned jobs = 1;
  output_format format = output_format::table;
};

using arguments = std::variant<seeds_arguments, shrink_arguments, expected_arguments, mutants_arguments>;

/// Throws `tool::help_requested`, or `tool::failure` with the option, the wrong value and what is expected.
[[nodiscard]] arguments parse_arguments(std::vector<std::string> words, const std::vector<room>& rooms);

}  // namespace simulator
