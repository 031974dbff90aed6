#pragma once

#include <algorithm>
#include <array>
#include <cstdio>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "run_facts.hpp"

/// The format in which benchmarks with targets report their results.
namespace bench {

/// The measurements behind one figure, in the unit of its row.
struct series {
  std::string name;  ///< "ours", "floor", or the name of a peer
  std::vector<double> values;
};

struct row {
  std::string measure;
  std::string unit;
  double ours = 0;
  std::string beside;                                 ///< the floor that it is compared with
  std::optional<double> target;                       ///< upper limit; none: for information only
  std::vector<std::pair<std::string, double>> peers;  ///< figure of each peer, if there are peers
  std::vector<series> samples = {};
  bool shows_percentiles = false;  ///< whether `to_percentile_table` lists this row
  [[nodiscard]] bool met() const noexcept { return !target || ours <= *target; }
};

/// Returns an array of the rows. Each has the count and the percentiles of its samples, the machine and the commit.
[[nodiscard]] inline nlohmann::json to_json(const std::vector<row>& rows) {
  nlohmann::json all = nlohmann::json::array();
  for (const row& one : rows) {
    nlohmann::json told{{"measure", one.measure}, {"unit", one.unit}, {"ours", one.ours}, {"met", one.met()}};
    told["target"] = one.target ? nlohmann::json(*one.target) : nlohmann::json();
    if (one.peers.empty() || !one.beside.empty()) told["floor"] = one.beside;
    for (const auto& [name, figure] : one.peers) told["peers"][name] = figure;
    for (const series& of : one.samples) told["samples"][of.name] = distribution_of(of.values);
    add_run_facts(told);
    all.push_back(std::move(told));
  }
  return all;
}

/// Formats the rows as an aligned table.
[[nodiscard]] inline std::string to_table(const std::vector<row>& rows) {
  std::size_t width = 0;
  std::size_t unit_width = 0;
  for (const row& one : rows) {
    width = std::max(width, one.measure.size());
    unit_width = std::max(unit_width, one.unit.size());
  }
  std::string text;
  char cell[64];
  for (const row& one : rows) {
    std::string line = one.measure;
    line.resize(width, ' ');
    std::snprintf(cell, sizeof cell, "  ours %9.*f %-*s", one.ours < 10 ? 2 : 1, one.ours, static_cast<int>(unit_width),
                  one.unit.c_str());
    line += cell;
    for (const auto& [name, figure] : one.peers) {
      std::snprintf(cell, sizeof cell, "  %s %9.*f", name.c_str(), figure < 10 ? 2 : 1, figure);
      line += cell;
    }
    if (one.target) {
      std::snprintf(cell, sizeof cell, "  target <= %9.*f  %-6s", *one.target < 10 ? 2 : 1, *one.target,
                    one.met() ? "met" : "MISSED");
      line += cell;
    }
    if (!one.beside.empty()) line += "  " + one.beside;
    text += line + '\n';
  }
  return text;
}

/// Formats the count and the percentiles of the samples as a table, with a line for each series.
[[nodiscard]] inline std::string to_percentile_table(const std::vector<row>& rows) {
  constexpr std::array columns{"min", "p10", "p25", "p50", "p75", "p90", "p99", "max"};
  std::string text;
  char cell[64];
  for (const row& one : rows) {
    if (!one.shows_percentiles) continue;
    text += '\n' + one.measure + (one.unit.empty() ? "" : " (" + one.unit + ')') + '\n';
    std::snprintf(cell, sizeof cell, "  %-16s %7s", "", "samples");
    text += cell;
    for (const char* column : columns) {
      std::snprintf(cell, sizeof cell, " %9s", column);
      text += cell;
    }
    text += '\n';
    for (const series& of : one.samples) {
      if (of.values.empty()) continue;
      const nlohmann::json spread = distribution_of(of.values);
      std::snprintf(cell, sizeof cell, "  %-16s %7zu", of.name.c_str(), of.values.size());
      text += cell;
      for (const char* column : columns) {
        const auto value = spread.at(column).get<double>();
        std::snprintf(cell, sizeof cell, " %9.*f", value < 10 ? 2 : 1, value);
        text += cell;
      }
      text += '\n';
    }
  }
  return text;
}

/// Prints the missed targets on standard error. Returns whether all targets were met.
inline bool tell_missed(const std::vector<row>& rows) {
  bool all_met = true;
  for (const row& one : rows) {
    if (one.met()) continue;
    std::fprintf(stderr, "missed: %s: %.2f %s, wanted at most %.2f\n", one.measure.c_str(), one.ours, one.unit.c_str(),
                 *one.target);
    all_met = false;
  }
  return all_met;
}

}  // namespace bench
