#include "results/publish/markers.hpp"

#include <fnmatch.h>

#include <algorithm>
#include <cmath>
#include <sstream>
#include <stdexcept>
#include <string_view>

#include "results/publish/markdown.hpp"
#include "results/report/phrases.hpp"

namespace results {
namespace {

constexpr std::string_view marker_start = "<!-- results:";
constexpr std::string_view marker_end = "<!-- end of results -->";
constexpr std::string_view optional_prefix = "if measured:";
constexpr std::string_view title_separator = "=>";

void require_one_plain_run(const std::vector<result_file>& files) {
  const auto refuse = [](const std::string& why) { throw std::runtime_error{why + ": run ./dev bench --publish"}; };
  if (files.empty()) refuse("there are no published result files");
  const run_context& first = files.front().content.context;
  for (const auto& [name, content] : files) {
    const run_context& context = content.context;
    const std::string both = files.front().name + " and " + name;
    if (!context.error.empty()) refuse(name + " is incomplete (" + context.error + ')');
    if (context.commit.empty() || context.commit.ends_with("-dirty")) refuse(name + " is not from a committed tree");
    if (context.optimization != "-O2") refuse(name + " was built with '" + context.optimization + "', not plain -O2");
    if (has_no_disk(context)) refuse(name + " kept its files in memory, and not on a disk");
    if (context.commit != first.commit)
      refuse(both + " are from the commits " + first.commit + " and " + context.commit);
    if (context.machine != first.machine || context.compiler != first.compiler)
      refuse(both + " are from different machines or compilers");
  }
}

/// Adds a row with the 99th percentile of each measure "…: operations per second".
std::vector<result_file> with_tail_latencies(std::vector<result_file> files) {
  constexpr std::string_view throughput = "operations per second";
  for (result_file& file : files) {
    std::vector<row> added;
    for (const row& rate : file.content.rows) {
      if (!rate.measure.ends_with(": " + std::string{throughput}) || !rate.percentiles.contains(99)) continue;
      row& latency = added.emplace_back(rate);
      latency.measure.replace(rate.measure.size() - throughput.size(), throughput.size(), "p99 latency at full load");
      latency.value = rate.percentiles.at(99);
      latency.unit = rate.percentile_unit;
      latency.better = lower;
    }
    file.content.rows.append_range(added);
  }
  return files;
}

/// Returns the parts that are not blank, without the spaces around them.
std::vector<std::string> split_trimmed(const std::string& text, char separator) {
  std::vector<std::string> parts;
  std::istringstream stream{text};
  for (std::string part; std::getline(stream >> std::ws, part, separator);)
    parts.push_back(part.substr(0, part.find_last_not_of(" \r") + 1));
  return parts;
}

bool matches(const std::string& pattern, const std::string& name) {
  return ::fnmatch(pattern.c_str(), name.c_str(), 0) == 0;
}

/// Returns the systems of `measure` that match a pattern, and removes the patterns that match from `unused`.
comparison with_systems(const comparison& measure, const std::vector<std::string>& patterns,
                        std::vector<std::string>& unused) {
  comparison kept;
  for (const series& one : measure.systems) {
    const auto selects = [&](const std::string& pattern) { return matches(pattern, one.facts().system); };
    if (std::any_of(patterns.begin(), patterns.end(), selects)) kept.systems.push_back(one);
    std::erase_if(unused, selects);
  }
  return kept;
}

/// Adds what "GROUP | MEASURE | SYSTEM | SYSTEM…" selects from `all`.
void add_selected(std::vector<group>& to, const std::vector<group>& all, std::string selector) {
  const bool is_optional = selector.starts_with(optional_prefix);
  if (is_optional) selector.erase(0, optional_prefix.size());
  std::vector<std::string> patterns = split_trimmed(selector, '|');
  if (patterns.size() < 3) patterns.resize(3, "*");
  const std::vector<std::string> systems{patterns.begin() + 2, patterns.end()};
  std::vector<std::string> unused = systems;
  for (const group& table : all) {
    for (const comparison& measure : table.measures) {
      if (!matches(patterns[0], table.name) || !matches(patterns[1], measure.title())) continue;
      const comparison kept = with_systems(measure, systems, unused);
      if (kept.systems.empty()) continue;
      if (to.empty() || to.back().name != table.name) to.push_back({table.name});
      to.back().measures.push_back(kept);
    }
  }
  if (!unused.empty() && !is_optional)
    throw std::runtime_error{"no row matches '" + patterns[0] + " | " + patterns[1] + " | " + unused.front() + "'"};
}

/// Adds the pair of systems in which another product leads artillery by the largest factor. A figure of 0
/// gives no factor.
void add_worst(std::vector<group>& to, const std::vector<group>& all) {
  group worst;
  double largest = 1;
  for (const group& table : all) {
    for (const comparison& measure : table.measures) {
      for (const series& ours : measure.systems) {
        for (const series& other : measure.systems) {
          const double lead = ours.is_ours() && !other.is_ours() ? lead_of(other, ours) : 1;
          if (lead <= largest || !std::isfinite(lead)) continue;
          largest = lead;
          worst = {table.name, {comparison{{ours, other}}}};
        }
      }
    }
  }
  if (!worst.measures.empty()) to.push_back(worst);
}

void add_line(std::vector<group>& to, const std::vector<group>& all, const std::string& selector) {
  selector == "worst" ? add_worst(to, all) : add_selected(to, all, selector);
}

/// Adds "SELECTOR" or "SELECTOR => TITLE" as a group that is named by the title. Omits `worst` if it is shown already.
void add_figure(std::vector<group>& to, const std::vector<group>& all, const std::string& line) {
  const std::size_t separator = line.find(title_separator);
  const std::string selector = join(split_trimmed(line.substr(0, separator), '\n'), "");
  std::vector<group> selected;
  add_line(selected, all, selector);
  group figure;
  for (const group& table : selected) figure.measures.append_range(table.measures);
  const auto has_same_rows = [&figure](const group& shown) {
    return std::ranges::contains(shown.measures, &figure.measures.front().facts(),
                                 [](const comparison& measure) { return &measure.facts(); });
  };
  if (figure.measures.empty() || (selector == "worst" && std::ranges::any_of(to, has_same_rows))) return;
  if (separator != std::string::npos) {
    if (figure.measures.size() > 1) throw std::runtime_error{"'" + selector + "' has a title, but several measures"};
    figure.name = join(split_trimmed(line.substr(separator + title_separator.size()), '\n'), "");
  }
  to.push_back(figure);
}

/// `marker` has the kind in its first line, and a selector in each further line.
std::string generate(const std::string& marker, const run_context& context, const std::vector<group>& all) {
  const std::vector<std::string> lines = split_trimmed(marker, '\n');
  const std::string kind = lines.empty() ? "" : lines.front();
  std::vector<group> selected;
  for (std::size_t i = 1; i < lines.size(); ++i) (kind == "figures" ? add_figure : add_line)(selected, all, lines[i]);
  if (kind == "run") return markdown_run(context);
  if (kind != "tables" && kind != "figures")
    throw std::runtime_error{"unknown kind '" + kind + "': expected run, tables or figures"};
  if (selected.empty() && marker.contains(optional_prefix)) return "The published run does not have these rows.\n";
  return kind == "tables" ? markdown_tables(selected) : markdown_figures(selected);
}

}  // namespace

std::string fill_markers(const std::string& name, const std::string& document, const std::vector<result_file>& files) {
  require_one_plain_run(files);
  const std::vector<result_file> extended = with_tail_latencies(files);
  const compared_files compared = compare(extended);
  std::string filled;
  std::string errors;
  std::size_t copied = 0;
  for (std::size_t at = document.find(marker_start); at != std::string::npos;
       at = document.find(marker_start, at + 1)) {
    const std::size_t from = at + marker_start.size();
    const std::size_t close = document.find("-->", from);
    const std::size_t end = document.find(marker_end, close);
    try {
      if (end >= document.find(marker_start, from)) throw std::runtime_error{std::string{marker_end} + " is missing"};
      const std::string text =
          generate(document.substr(from, close - from), files.front().content.context, compared.groups);
      if (text.empty()) throw std::runtime_error{"the marker selects nothing to show"};
      filled += document.substr(copied, close - copied) + "-->\n\n" + text + '\n';
      copied = end;
    } catch (const std::runtime_error& wrong) {
      const auto line = 1 + std::count(document.data(), document.data() + at, '\n');
      errors += (errors.empty() ? "" : "\n") + name + ':' + std::to_string(line) + ": " + wrong.what();
    }
  }
  if (!errors.empty()) throw std::runtime_error{errors};
  return filled + document.substr(copied);
}

}  // namespace results
