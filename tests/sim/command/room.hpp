#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "run_trace.hpp"
#include "sim/run_options.hpp"
#include "sim/run_result.hpp"

namespace simulator {

/// Description of what a seed draws: pairs of name and value, one for each line.
using drawn = std::vector<std::pair<std::string, std::string>>;

/// A figure at the beginning of the summary line: the counter with this name, or the sum of the counters in `parts`.
struct head_figure {
  std::string name;
  std::vector<std::string> parts = {};
  std::uint64_t divisor = 1;
  unsigned decimals = 0;
};

/// Minimum of a figure for a thousand seeds with all faults. A run below it tests less than it should.
struct floor {
  std::string figure;
  std::uint64_t per_thousand_seeds;
};

/// A known fault of the product, and a seed that shows it.
struct expected_failure {
  std::string name;
  std::string cause;
  std::uint64_t seed = 0;
};

/// A kind of simulation.
struct room {
  std::string name;
  std::function<artillery::sim::run_result(std::uint64_t, const artillery::sim::run_options&)> run;
  head_figure operations;         ///< after `seeds` and before `violations`
  std::vector<head_figure> head;  ///< between `violations` and `events_per_cpu_second`
  std::vector<floor> floors;
  std::function<drawn(std::uint64_t, const artillery::sim::run_options&)> describe = nullptr;    ///< what a seed draws
  std::function<room_words(std::uint64_t, const artillery::sim::run_options&)> words = nullptr;  ///< for its trace
  std::vector<std::string> mutants = {};             ///< only in a program built with mutants
  std::vector<std::string> left_to_tests = {};       ///< those of `mutants` that tests find, but hardly any seed
  std::function<void(std::size_t)> plant = nullptr;  ///< activates one of `mutants`; their number means none
  std::vector<expected_failure> expected = {};
  bool describes_all = false;  ///< runs of a seed with equal descriptions are equal, so the shrinker runs only one
};

/// All kinds of simulation of this program.
[[nodiscard]] std::vector<room> rooms();

/// The names, separated by blanks.
[[nodiscard]] std::string names_of(const std::vector<room>& all);
/// Returns null if the name is unknown.
[[nodiscard]] const room* find_room(const std::vector<room>& all, const std::string& name);

/// Runs a seed. Reports broken invariants and exceptions as violations.
[[nodiscard]] artillery::sim::run_result run_guarded(const room& where, std::uint64_t seed,
                                                     const artillery::sim::run_options& options);

/// Hash of what a seed draws with these options. Different hashes mean different runs. Nothing if there is no
/// description.
[[nodiscard]] std::optional<std::uint64_t> hash_of_draws(const room& where, std::uint64_t seed,
                                                         const artillery::sim::run_options& options);

}  // namespace simulator
