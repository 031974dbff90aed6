#pragma once

#include <set>
#include <string>
#include <vector>

#include "results/comparison.hpp"

// What the terminal tables, the page and the published tables say about a comparison, as plain text.
namespace results {

/// Lines of cells. The first line has the headings, and all lines have the same length.
using text_table = std::vector<std::vector<std::string>>;

/// Joins the parts that are not empty.
[[nodiscard]] std::string join(const std::vector<std::string>& parts, const std::string& separator);
/// Appends `part` unless it is empty or already there.
void add_once(std::vector<std::string>& parts, const std::string& part);
/// Removes the columns that have only a heading.
[[nodiscard]] text_table without_empty_columns(const text_table& lines);

/// The median with its unit, or "no result".
[[nodiscard]] std::string median_text(const series& one);
/// "5 rounds: 1.2 ms to 1.4 ms". Empty for a single round.
[[nodiscard]] std::string range_text(const series& one);
/// "2.90 to 3.30", or "tie: 0.90 to 1.20". Empty if each has only one round.
[[nodiscard]] std::string ratio_range_text(const series& of, const series& to);
/// "3.10× etcd (2.90 to 3.30); 0.90× Valkey (tie: 0.80 to 1.10)" for one of our systems. If all or none are ours,
/// compares each with the first.
[[nodiscard]] std::string ratios_text(const series& one, const comparison& measure);
/// Failed operations and incomplete rounds. Empty if there are none.
[[nodiscard]] std::string failures_text(const series& one);
/// Whether the load generator was the limit in any round.
[[nodiscard]] bool is_generator_limited(const series& one);
/// Whether every round states that it was not.
[[nodiscard]] bool is_generator_ruled_out(const series& one);
/// Says whether the load generator was the limit. Empty if the rows do not tell.
[[nodiscard]] std::string generator_text(const series& one);
/// The different notes of the rounds.
[[nodiscard]] std::string notes_text(const series& one);
[[nodiscard]] std::string settings_text(const named_texts& settings);

/// The versions and guarantees of the systems. Names the measures if the guarantees of a system vary.
[[nodiscard]] std::vector<std::string> guarantee_lines(const group& table);
/// The percentiles that any system has.
[[nodiscard]] std::set<double> percents_in(const std::vector<comparison>& measures);
/// Appends a cell for each of `percents`.
void add_percentile_cells(std::vector<std::string>& line, const series& one, const std::set<double>& percents);
/// The percentiles of all systems. Empty if there are none.
[[nodiscard]] text_table percentile_table(const std::vector<comparison>& measures);

}  // namespace results
