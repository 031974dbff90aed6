#include "results/report/phrases.hpp"

#include <algorithm>
#include <cmath>

#include "results/quantity.hpp"

namespace results {

std::string join(const std::vector<std::string>& parts, const std::string& separator) {
  std::string text;
  for (const std::string& part : parts) {
    if (!part.empty()) text += text.empty() ? part : separator + part;
  }
  return text;
}

void add_once(std::vector<std::string>& parts, const std::string& part) {
  if (!part.empty() && std::find(parts.begin(), parts.end(), part) == parts.end()) parts.push_back(part);
}

text_table without_empty_columns(const text_table& lines) {
  if (lines.size() < 2) return {};
  text_table kept(lines.size());
  for (std::size_t column = 0; column < lines.front().size(); ++column) {
    if (std::all_of(lines.begin() + 1, lines.end(), [&](const auto& line) { return line[column].empty(); })) continue;
    for (std::size_t i = 0; i < lines.size(); ++i) kept[i].push_back(lines[i][column]);
  }
  return kept;
}

std::string median_text(const series& one) {
  const std::optional<double> median = one.median();
  return median ? quantity_text(*median, one.facts().unit) : "no result";
}

std::string range_text(const series& one) {
  const std::vector<double> values = one.values();
  if (values.size() < 2) return {};
  const std::string unit = nanoseconds_in(one.facts().unit) ? one.facts().unit : "";
  return std::to_string(values.size()) + " rounds: " + quantity_text(values.front(), unit) + " to " +
         quantity_text(values.back(), unit);
}

std::string ratio_range_text(const series& of, const series& to) {
  const std::optional<ratio_range> range = range_of_ratios(of, to);
  if (!range || of.values().size() + to.values().size() == 2) return {};
  const auto number = [](double value) {
    const std::string text = ratio_text(value);
    return text.empty() ? "∞" : text.substr(0, text.find("×"));
  };
  return (range->is_tie() ? "tie: " : "") + number(range->least) + " to " + number(range->most);
}

std::string ratios_text(const series& one, const comparison& measure) {
  const series& first = measure.systems.front();
  const bool has_both_sides = first.is_ours() && !measure.systems.back().is_ours();
  std::vector<std::string> parts;
  for (const series& other : measure.systems) {
    const bool is_compared = has_both_sides ? one.is_ours() && !other.is_ours() : &other == &first && &one != &first;
    const std::string text = is_compared ? ratio_text(ratio(one, other)) : "";
    if (text.empty()) continue;
    const std::string range = ratio_range_text(one, other);
    parts.push_back(text + ' ' + other.label + (range.empty() ? "" : " (" + range + ')'));
  }
  return join(parts, "; ");
}

std::string failures_text(const series& one) {
  double failed = 0;
  std::vector<std::string> errors;
  for (const row* round : one.rounds) {
    failed += static_cast<double>(round->failed);
    add_once(errors, round->error);
  }
  std::vector<std::string> parts;
  if (failed > 0) parts.push_back(number_text(failed) + (failed == 1 ? " failed operation" : " failed operations"));
  const std::string share =
      std::to_string(one.rounds.size() - one.values().size()) + " of " + std::to_string(one.rounds.size()) + " rounds ";
  if (!errors.empty()) parts.push_back((one.rounds.size() > 1 ? share : "") + "incomplete: " + join(errors, "; "));
  return join(parts, "; ");
}

bool is_generator_limited(const series& one) {
  return std::any_of(one.rounds.begin(), one.rounds.end(),
                     [](const row* round) { return round->generator_limited.value_or(false); });
}

bool is_generator_ruled_out(const series& one) {
  return std::none_of(one.rounds.begin(), one.rounds.end(),
                      [](const row* round) { return round->generator_limited.value_or(true); });
}

std::string generator_text(const series& one) {
  double share = -1;
  for (const row* round : one.rounds) share = std::max(share, round->generator_cpu.value_or(-1));
  const std::string used = share < 0 ? "" : " (" + number_text(std::round(share * 100)) + " % CPU)";
  if (is_generator_limited(one)) return "the load generator was the limit" + used;
  if (is_generator_ruled_out(one)) return "the load generator was not the limit" + used;
  return used.empty() ? "" : "load generator" + used;
}

std::string notes_text(const series& one) {
  std::vector<std::string> notes;
  for (const row* round : one.rounds) add_once(notes, round->note);
  return join(notes, "; ");
}

std::string settings_text(const named_texts& settings) {
  std::string text;
  for (const auto& [name, value] : settings) text += (text.empty() ? "" : "; ") + name + ": " + value;
  return text;
}

std::vector<std::string> guarantee_lines(const group& table) {
  using lists = std::map<std::string, std::vector<std::string>>;
  std::vector<std::string> names;
  std::map<std::string, lists> measures;  // by name and guarantees
  for (const comparison& measure : table.measures) {
    for (const series& one : measure.systems) {
      const row& facts = one.facts();
      if (facts.version.empty() && facts.guarantees.empty()) continue;
      std::string name = one.label;  // the version goes before a variant: "libraft 0.15, batched"
      if (!facts.version.empty())
        name.insert(std::min(facts.system.find(", "), facts.system.size()), ' ' + facts.version);
      add_once(names, name);
      add_once(measures[name][facts.guarantees], facts.measure);
    }
  }
  std::vector<std::string> lines;
  lists systems;  // by statement
  for (const std::string& name : names) {
    for (const auto& [guarantees, where] : measures[name]) {
      const bool varies = measures[name].size() > 1 && !guarantees.empty();
      const std::string statement = guarantees + (varies ? " (in: " + join(where, "; ") + ')' : "");
      if (!systems.contains(statement)) lines.push_back(statement);
      systems[statement].push_back(name);
    }
  }
  for (std::string& line : lines)
    line = line.empty() ? "Versions: " + join(systems[line], "; ") : join(systems[line], " / ") + ": " + line;
  return lines;
}

std::set<double> percents_in(const std::vector<comparison>& measures) {
  std::set<double> percents;
  for (const comparison& measure : measures) {
    for (const series& one : measure.systems) {
      for (const auto& entry : one.percentiles()) percents.insert(entry.first);
    }
  }
  return percents;
}

void add_percentile_cells(std::vector<std::string>& line, const series& one, const std::set<double>& percents) {
  const std::map<double, double> found = one.percentiles();
  for (const double percent : percents)
    line.push_back(found.contains(percent) ? quantity_text(found.at(percent), one.percentile_unit()) : "");
}

text_table percentile_table(const std::vector<comparison>& measures) {
  const std::set<double> percents = percents_in(measures);
  text_table lines{{"Percentiles", "System"}};
  for (const double percent : percents) lines.front().push_back(percentile_name(percent));
  for (const comparison& measure : measures) {
    std::string title = measure.title();
    for (const series& one : measure.systems) {
      if (one.percentiles().empty()) continue;
      lines.push_back({title, one.label});
      title.clear();
      add_percentile_cells(lines.back(), one, percents);
    }
  }
  return without_empty_columns(lines);
}

}  // namespace results
