#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "results/run.hpp"

// The one comparison behind all reports. Its results point into the files, which must outlive them.
namespace results {

struct result_file {
  std::string name;
  run content;
};

/// The rounds of one system in one measure.
struct series {
  std::string label;  ///< the system, and what tells it from other runs of that system
  const result_file* file = nullptr;
  std::vector<const row*> rounds = {};  ///< never empty

  /// The first round. All rounds have its system, version, guarantees and settings.
  [[nodiscard]] const row& facts() const { return *rounds.front(); }
  [[nodiscard]] bool is_ours() const { return facts().system.starts_with("artillery") && !facts().is_floor; }
  /// The values of the complete rounds, in ascending order.
  [[nodiscard]] std::vector<double> values() const;
  [[nodiscard]] std::optional<double> median() const;
  /// For each percentile, the median of the complete rounds; but the extreme for the minimum and the maximum.
  [[nodiscard]] std::map<double, double> percentiles() const;
  /// The unit of `percentiles()`. It is "ns" for all times.
  [[nodiscard]] std::string percentile_unit() const;
};

/// All systems in one measure, at one offered rate: ours first, then peers, then floors.
struct comparison {
  std::vector<series> systems;  ///< never empty

  [[nodiscard]] const row& facts() const { return systems.front().facts(); }
  /// The measure, with the offered rate if there is one.
  [[nodiscard]] std::string title() const;
};

struct group {
  std::string name;
  std::vector<comparison> measures = {};
};

struct compared_files {
  std::vector<group> groups;          ///< in the order of their first rows
  std::vector<std::string> warnings;  ///< incomplete runs, and differences that can make a comparison unfair
};

inline constexpr std::size_t systems_max = 64;

/// Arranges the rows. With `merges_files`, rows of different files are rounds of one series if all their recorded
/// conditions are equal. Throws `std::runtime_error` if a measure has more than `systems_max` series.
[[nodiscard]] compared_files compare(const std::vector<result_file>& files, bool merges_files = false);

/// The quotient of the two medians, as reports print them.
[[nodiscard]] std::optional<double> ratio(const series& of, const series& to);

struct ratio_range {
  double least = 0;
  double most = 0;

  /// Whether the range includes 1, as reports print it.
  [[nodiscard]] bool is_tie() const noexcept { return least < 1.005 && most >= 0.995; }
};

/// Divides round by round, since the speed of a machine varies less within a round. If the rounds do not correspond,
/// divides the extremes.
[[nodiscard]] std::optional<ratio_range> range_of_ratios(const series& of, const series& to);

/// Whether a run kept its files in memory, where fsync does nothing.
[[nodiscard]] bool has_no_disk(const run_context& context);

}  // namespace results
