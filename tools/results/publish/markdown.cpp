#include "results/publish/markdown.hpp"

#include <algorithm>
#include <cctype>
#include <cmath>
#include <map>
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

/// The cells are Markdown.
std::string markdown_table(const text_table& all) {
  const text_table lines = without_empty_columns(all);
  std::string text;
  for (const auto& line : lines) {
    for (const std::string& cell : line) text += "| " + cell + ' ';
    text += "|\n";
    if (&line != lines.data()) continue;
    for (std::size_t i = 0; i < line.size(); ++i) text += i == 0 ? "|---" : "|--:";
    text += "|\n";
  }
  return text;
}

bool was_limit(const row* round) {
  return round->generator_limited.value_or(false);
}

/// A generator that knows its CPU time leaves the question open only if it had to wait for a CPU.
bool lacked_cpu(const row* round) {
  return round->generator_cpu && !round->generator_limited;
}

/// The median. It is bold if it is better than ours.
std::string median_cell(const series& one, const series* ours) {
  const row& facts = one.facts();
  const bool repeats_unit = facts.unit == "ops/s" && facts.measure.find("per second") != std::string::npos;
  const std::optional<double> value = one.median();
  const std::string text = as_markdown(repeats_unit && value ? number_text(*value) : median_text(one));
  return ours != nullptr && lead_of(one, *ours) > 1 ? "**" + text + "**" : text;
}

/// The median, and any failures.
std::string plain_cell(const series& one, const series* ours) {
  const std::string failures = failures_text(one);
  return median_cell(one, ours) + (failures.empty() ? "" : " (" + as_markdown(failures) + ')');
}

/// The median with its marks, and in parentheses the ratio of `ours` to it.
std::string figure_cell(const series& one, const series* ours) {
  std::string text = median_cell(one, ours);
  if (std::ranges::any_of(one.rounds, was_limit)) text += "†";
  if (std::ranges::any_of(one.rounds, lacked_cpu)) text += "‡";
  std::string compared = ours != nullptr ? ratio_text(ratio(*ours, one)) : "";
  if (!compared.empty()) {
    const std::string range = ratio_range_text(*ours, one);
    compared += "; " + (range.empty() ? "one round" : range);
  }
  const std::string remarks = join({compared, failures_text(one)}, "; ");
  return text + (remarks.empty() ? "" : " (" + as_markdown(remarks) + ')');
}

std::vector<const series*> all_series(const std::vector<group>& groups) {
  std::vector<const series*> found;
  for (const group& table : groups) {
    for (const comparison& measure : table.measures) {
      for (const series& one : measure.systems) found.push_back(&one);
    }
  }
  return found;
}

std::vector<const row*> all_rounds(const std::vector<const series*>& shown) {
  std::vector<const row*> rounds;
  for (const series* one : shown) rounds.insert(rounds.end(), one->rounds.begin(), one->rounds.end());
  return rounds;
}

/// Explains the marks.
std::vector<std::string> mark_lines(const std::vector<const row*>& rounds) {
  std::vector<std::string> lines;
  const auto explain = [&](const std::string& mark, bool (*applies)(const row*), const char* meaning) {
    if (const auto count = std::ranges::count_if(rounds, applies); count != 0)
      lines.push_back(mark + " In " + std::to_string(count) + " of these " + std::to_string(rounds.size()) +
                      " rounds, the load generator " + meaning);
  };
  explain("†", was_limit, "was nearly saturated or late, so the system may be faster.");
  explain("‡", lacked_cpu, "waited for a CPU for over a quarter of the time, so it may have been a limit.");
  return lines;
}

/// Repeats each sentence of the notes that no mark stands for.
std::vector<std::string> note_lines(const std::vector<const row*>& rounds) {
  std::vector<std::string> lines;
  for (const row* round : rounds) {
    for (std::size_t from = 0; from < round->note.size();) {
      const std::size_t end = std::min(round->note.find(". ", from), round->note.size() - 1) + 1;
      const std::string sentence = round->note.substr(from, end - from);
      const bool has_mark =
          (was_limit(round) || lacked_cpu(round)) && sentence.find("load generator") != std::string::npos;
      if (!has_mark) add_once(lines, round->system + ": " + sentence);
      from = end + 1;
    }
  }
  return lines;
}

/// Lists each setting with all values that it has in a table.
std::string setup_line(const std::vector<const series*>& shown) {
  std::map<std::string, std::vector<std::string>> values;
  for (const series* one : shown) {
    named_texts settings = one->facts().settings;
    settings.insert(one->file->content.context.settings.begin(), one->file->content.context.settings.end());
    settings["rounds"] = std::to_string(one->values().size());
    settings["artillery commit"] = one->file->content.context.commit;
    for (const auto& [name, value] : settings) add_once(values[name], value);
  }
  std::vector<std::string> parts;
  for (const auto& [name, all] : values) {
    std::ranges::replace(parts.emplace_back(name), '_', ' ');
    parts.back() += ": " + join(all, " or ");
  }
  return "Setup: " + join(parts, "; ");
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

/// The system "artillery, Redis protocol" adds "(Redis protocol)" to the title.
std::string title_cell(const std::string& title, const series* ours) {
  if (ours == nullptr) return as_markdown(title);
  const std::size_t variant = ours->label.find_first_not_of(", ", std::string_view{"artillery"}.size());
  return as_markdown(title + (variant == std::string::npos ? "" : " (" + ours->label.substr(variant) + ')'));
}

std::vector<std::string> other_labels(const std::vector<group>& groups) {
  std::vector<std::string> labels;
  for (const series* one : all_series(groups)) {
    if (!one->is_ours()) add_once(labels, one->label);
  }
  return labels;
}

/// Appends a cell for `ours`, and one for each of `others`.
void add_cells(std::vector<std::string>& line, const comparison& measure, const series* ours,
               const std::vector<std::string>& others, std::string (*cell_of)(const series&, const series*)) {
  line.push_back(ours == nullptr ? "" : cell_of(*ours, nullptr));
  for (const std::string& label : others) {
    const auto other = std::ranges::find(measure.systems, label, &series::label);
    line.push_back(other == measure.systems.end() ? "" : cell_of(*other, ours));
  }
}

std::string group_table(const group& table) {
  const std::vector<std::string> others = other_labels({table});
  text_table lines{{as_markdown(table.name), "artillery"}};
  for (const std::string& label : others) lines.front().push_back(as_markdown(label));
  for (const comparison& measure : table.measures) {
    for (const series* ours : our_lines(measure)) {
      lines.push_back({title_cell(measure.title(), ours)});
      add_cells(lines.back(), measure, ours, others, figure_cell);
    }
  }
  return markdown_table(lines);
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
    const std::vector<group> alone{table};
    const std::vector<const series*> shown = all_series(alone);
    blocks.push_back(markdown_list({setup_line(shown)}) + markdown_list(guarantee_lines(table)) +
                     markdown_list(mark_lines(all_rounds(shown))) + markdown_list(note_lines(all_rounds(shown))));
  }
  return join(blocks, "\n");
}

std::string markdown_figures(const std::vector<group>& groups) {
  const std::vector<std::string> others = other_labels(groups);
  text_table lines{{"Benchmark", "Better", "artillery"}};
  for (const std::string& label : others) lines.front().push_back(as_markdown(label));
  for (const group& table : groups) {
    for (const comparison& measure : table.measures) {
      for (const series* ours : our_lines(measure)) {
        lines.push_back({title_cell(table.name.empty() ? measure.title() : table.name, ours),
                         measure.facts().better == higher ? "higher" : "lower"});
        add_cells(lines.back(), measure, ours, others, plain_cell);
      }
    }
  }
  return join({markdown_table(lines), markdown_list(note_lines(all_rounds(all_series(groups))))}, "\n");
}

double lead_of(const series& other, const series& ours) {
  const std::optional<double> share = ratio(ours, other);
  const std::optional<ratio_range> range = range_of_ratios(ours, other);
  if (!share || !range || range->is_tie() || other.facts().is_floor) return 1;
  return ours.facts().better == higher ? 1 / *share : *share;
}

}  // namespace results
