#include "results/publish/markdown.hpp"

#include <algorithm>
#include <cctype>
#include <string_view>

#include "results/quantity.hpp"
#include "results/report/phrases.hpp"

namespace results {
namespace {

/// Uses character references, since dialects of Markdown differ in what a backslash escapes.
std::string as_markdown(const std::string& text) {
  std::string out;
  char before = ' ';
  for (const char one : text) {
    const bool may_emphasize = one == '_' && std::isalnum(static_cast<unsigned char>(before)) == 0;
    const bool is_special = may_emphasize || std::string_view{"<>&|*[]{}`\\~$#"}.find(one) != std::string_view::npos;
    out += is_special ? "&#" + std::to_string(one) + ';' : std::string{one};
    before = one;
  }
  return out;
}

std::string markdown_list(const std::vector<std::string>& lines) {
  std::string text;
  for (const std::string& line : lines) text += "- " + as_markdown(line) + '\n';
  return text;
}

std::string markdown_table(const text_table& all) {
  const text_table lines = without_empty_columns(all);
  std::string text;
  for (const auto& line : lines) {
    for (const std::string& cell : line) text += "| " + as_markdown(cell) + ' ';
    text += "|\n";
    if (&line != lines.data()) continue;
    for (std::size_t i = 0; i < line.size(); ++i) text += i == 0 ? "|---" : "|--:";
    text += "|\n";
  }
  return text + (text.find("†") == std::string::npos ? "" : "\n† The load generator was the limit.\n");
}

/// The median, and in parentheses the ratio of `ours` to it.
std::string figure_cell(const series& one, const series* ours = nullptr) {
  const row& facts = one.facts();
  const bool repeats_unit = facts.unit == "ops/s" && facts.measure.find("per second") != std::string::npos;
  const std::string median = repeats_unit && one.median() ? number_text(*one.median()) : median_text(one);
  const std::string remarks = join({ours ? ratio_text(ratio(*ours, one)) : "", failures_text(one)}, "; ");
  return median + (is_generator_limited(one) ? "†" : "") + (remarks.empty() ? "" : " (" + remarks + ')');
}

/// Each of our systems gets a line. A measure without any gets one line, for which this returns null.
std::vector<const series*> our_lines(const comparison& measure) {
  std::vector<const series*> found;
  for (const series& one : measure.systems) {
    if (one.is_ours()) found.push_back(&one);
  }
  if (found.empty()) found.push_back(nullptr);
  return found;
}

/// The title and our figure. The system "artillery, Redis protocol" adds "(Redis protocol)" to the title.
std::vector<std::string> first_cells(const comparison& measure, const series* ours) {
  if (!ours) return {measure.title(), ""};
  const std::size_t variant = ours->label.find_first_not_of(", ", std::string_view{"artillery"}.size());
  return {measure.title() + (variant == std::string::npos ? "" : " (" + ours->label.substr(variant) + ')'),
          figure_cell(*ours)};
}

std::string group_table(const group& table) {
  std::vector<std::string> others;
  for (const comparison& measure : table.measures) {
    for (const series& one : measure.systems) {
      if (!one.is_ours()) add_once(others, one.label);
    }
  }
  text_table lines{{table.name, "artillery"}};
  lines.front().insert(lines.front().end(), others.begin(), others.end());
  for (const comparison& measure : table.measures) {
    for (const series* ours : our_lines(measure)) {
      lines.push_back(first_cells(measure, ours));
      for (const std::string& label : others) {
        const auto other = std::find_if(measure.systems.begin(), measure.systems.end(),
                                        [&](const series& one) { return one.label == label; });
        lines.back().push_back(other == measure.systems.end() ? "" : figure_cell(*other, ours));
      }
    }
  }
  return markdown_table(lines);
}

/// Returns the system that leads `ours` by most, or null. A ratio that is printed as 1.00 is no lead.
const series* leader_over(const series& ours, const comparison& measure) {
  const series* leader = nullptr;
  double largest = 0.005;
  for (const series& other : measure.systems) {
    if (other.is_ours() || !other.median()) continue;
    const std::optional<double> share = ratio(ours, other);
    if (!share) return &other;  // ours has no result
    const double lead = measure.facts().better == higher ? 1 - *share : *share - 1;
    if (lead <= largest) continue;
    largest = lead;
    leader = &other;
  }
  return leader;
}

}  // namespace

std::string markdown_run(const run_context& context) {
  return markdown_list({"Commit: " + context.commit + ", measured on " + context.date.substr(0, context.date.find('T')),
                        "Machine: " + context.machine, "Build: " + context.compiler + ", " + context.optimization});
}

std::string markdown_tables(const std::vector<group>& groups) {
  std::vector<std::string> blocks;
  for (const group& table : groups) {
    blocks.push_back(group_table(table));
    blocks.push_back(markdown_list(guarantee_lines(table)));
  }
  return join(blocks, "\n");
}

std::string markdown_figures(const std::vector<group>& groups) {
  text_table lines{{"Benchmark", "artillery", "Compared with"}};
  for (const group& table : groups) {
    for (const comparison& measure : table.measures) {
      for (const series* ours : our_lines(measure)) {
        std::vector<std::string> others;
        for (const series& one : measure.systems) {
          if (!one.is_ours()) others.push_back(one.label + ": " + figure_cell(one, ours));
        }
        lines.push_back(first_cells(measure, ours));
        lines.back().push_back(join(others, "; "));
      }
    }
  }
  return markdown_table(lines);
}

std::string markdown_behind(const std::vector<group>& groups) {
  std::vector<group> behind(1);
  for (const group& table : groups) {
    for (const comparison& measure : table.measures) {
      for (const series& one : measure.systems) {
        const series* leader = one.is_ours() ? leader_over(one, measure) : nullptr;
        if (leader) behind.front().measures.push_back({{one, *leader}});
      }
    }
  }
  return behind.front().measures.empty() ? "artillery is behind in none of these measures.\n"
                                         : markdown_figures(behind);
}

std::string markdown_percentiles(const std::vector<group>& groups) {
  std::vector<comparison> measures;
  for (const group& table : groups) measures.insert(measures.end(), table.measures.begin(), table.measures.end());
  for (comparison& measure : measures) {
    for (series& one : measure.systems)
      one.label = join({one.label + (is_generator_limited(one) ? "†" : ""), failures_text(one)}, "; ");
  }
  return markdown_table(percentile_table(measures));
}

}  // namespace results
