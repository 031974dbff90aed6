#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

/// Benchmark results: their format (docs/internals/result-format.md), their comparison, and the reports made from them.
namespace results {

using named_texts = std::map<std::string, std::string>;

/// Which values of a measure are better.
enum class direction : std::uint8_t { higher, lower };
inline constexpr direction higher = direction::higher;
inline constexpr direction lower = direction::lower;

/// What a system should reach. Only the tables for the terminal show targets.
struct target {
  std::optional<double> at_least = {};
  std::optional<double> at_most = {};
  std::string of = {};          ///< the bounds apply to the ratio to this system; if empty, to the value itself
  bool in_every_round = false;  ///< otherwise the median of the rounds counts
};

/// One figure of one system in one round. Rows with the same group, measure and offered rate are compared.
/// Further rows of the same system are further rounds.
struct row {
  std::string group = {};            ///< title of a table, such as "Durable writes"
  std::string measure = {};          ///< line of that table, such as "Durable writes per second, 16 clients"
  std::string system = "artillery";  ///< names that start with "artillery" are ours; others are peers or floors
  double value = 0;
  std::string unit = {};  ///< "ns", "us", "ms", "s", a rate that ends in "/s", or any other text
  direction better = higher;
  bool is_floor = false;  ///< a baseline, such as a plain echo or another build, and not a comparable product
  std::vector<target> targets = {};
  std::string version = {};
  named_texts settings = {};  ///< what defines the load; must be equal for all rounds and systems of a measure
  std::map<double, double> percentiles = {};  ///< by percent: 0 is the minimum, and 100 the maximum
  std::string percentile_unit = {};           ///< if it differs from `unit`
  std::uint64_t failed = 0;                   ///< failed operations, which `value` must not count
  /// Operations per second that were offered. It makes the row a point of a curve: `value` is the achieved rate.
  std::optional<double> offered_rate = {};
  std::string guarantees = {};
  std::optional<double> generator_cpu = {};    ///< share of one CPU that the load generator used
  std::optional<bool> generator_limited = {};  ///< whether the load generator limited the value
  std::string note = {};
  std::string error = {};  ///< why the round is incomplete; its value then counts nowhere
};

/// Returns the usual percentiles of the samples, by nearest rank, for `row::percentiles`.
[[nodiscard]] std::map<double, double> percentiles_of(const std::vector<double>& samples);

/// Splits samples into five rounds, in their order. Fewer than five samples are one round.
[[nodiscard]] std::vector<std::vector<double>> split_into_rounds(const std::vector<double>& samples);

}  // namespace results
