#include "results/report/page.hpp"

#include <algorithm>
#include <set>

#include "results/quantity.hpp"
#include "results/report/markup.hpp"
#include "results/report/page_head.hpp"
#include "results/report/phrases.hpp"
#include "results/report/plots.hpp"

namespace results {
namespace {

/// Returns the CSS classes for each label, so that a system has one colour in its whole group.
named_texts styles_of(const group& table) {
  named_texts styles;
  for (const comparison& measure : table.measures) {
    for (const series& one : measure.systems) {
      const std::string colour = "colour" + std::to_string(styles.size() % page_colours);
      styles.try_emplace(one.label, colour + (one.facts().is_floor ? " floor" : ""));
    }
  }
  return styles;
}

markup html_list(const char* style, const std::vector<std::string>& lines) {
  markup items;
  for (const std::string& line : lines) items += element("li", {}, line);
  return unless_empty("ul", style, items);
}

markup html_table(const text_table& lines) {
  if (lines.empty()) return {};
  markup rows;
  for (const auto& line : lines) {
    markup cells;
    for (const std::string& cell : line) cells += element(&line == lines.data() ? "th" : "td", {}, cell);
    rows += element("tr", {}, cells);
  }
  return element("div", {{"class", "table"}}, element("table", {}, rows));
}

/// Why the figure may not be what the system can do.
std::string alert_text(const series& one) {
  return join({failures_text(one), is_generator_limited(one) ? generator_text(one) : ""}, "; ");
}

/// Leaves out a point whose unit differs from that of the first. The table still has it.
void add_point(line_plot& plot, const series& one, const named_texts& styles, const plot_point& point) {
  if (plot.lines.empty()) plot.y_unit = one.percentile_unit();
  if (plot.y_unit != one.percentile_unit()) return;
  auto line = std::find_if(plot.lines.begin(), plot.lines.end(), [&](auto& known) { return known.label == one.label; });
  if (line == plot.lines.end()) line = plot.lines.insert(line, plot_line{one.label, styles.at(one.label)});
  line->points.push_back(point);
}

markup percentile_plot(const comparison& measure, const named_texts& styles) {
  line_plot plot{measure.facts().unit.ends_with("/s") ? "Latency percentiles" : "Percentiles"};
  std::map<double, std::vector<std::pair<const series*, double>>> columns;
  for (const series& one : measure.systems) {
    for (const auto& [percent, value] : one.percentiles()) columns[percent].emplace_back(&one, value);
  }
  for (const auto& [percent, column] : columns) {
    const auto x = static_cast<double>(plot.x_names.size());
    plot.x_names.push_back(percentile_name(percent));
    for (const auto& [one, value] : column) add_point(plot, *one, styles, {x, value, plot.x_names.back()});
  }
  return draw(plot);
}

markup measure_card(const comparison& measure, const named_texts& styles) {
  const row& facts = measure.facts();
  const std::string better = facts.better == higher ? "Higher is better" : "Lower is better";
  markup card = element("h3", {}, facts.measure);
  card += unless_empty("p", "faint", join({better, settings_text(facts.settings)}, " · "));
  double full = 0;
  for (const series& one : measure.systems) {
    for (const double value : one.values()) full = std::max(full, value);
  }
  for (const series& one : measure.systems) {
    const std::string details =
        join({one.facts().is_floor ? "baseline" : "", ratios_text(one, measure), range_text(one),
              is_generator_limited(one) ? "" : generator_text(one), notes_text(one)},
             " · ");
    card += element("div", {{"class", "system " + styles.at(one.label)}},
                    element("span", {{"class", "label"}}, one.label) + draw_bar(one, full) +
                        element("b", {{"class", "median"}}, median_text(one)) + unless_empty("div", "faint", details) +
                        unless_empty("div", "alert", alert_text(one)));
  }
  text_table percentiles = percentile_table({measure});
  for (auto& line : percentiles) line.erase(line.begin());  // the heading has the measure
  card += unless_empty("div", "plots", percentile_plot(measure, styles) + html_table(percentiles));
  return element("article", {}, card);
}

markup curve_plot(const std::vector<comparison>& rates, double percent, const named_texts& styles) {
  line_plot plot{percentile_name(percent) + " latency against achieved " + rates.front().facts().unit};
  for (const comparison& rate : rates) {
    for (const series& one : rate.systems) {
      const std::map<double, double> found = one.percentiles();
      if (found.contains(percent)) add_point(plot, one, styles, {*one.median(), found.at(percent), median_text(one)});
    }
  }
  return draw(plot);
}

markup curve_card(std::vector<comparison> rates, const named_texts& styles) {
  std::sort(rates.begin(), rates.end(),
            [](const auto& one, const auto& other) { return *one.facts().offered_rate < *other.facts().offered_rate; });
  const std::set<double> percents = percents_in(rates);
  text_table lines{{"System", "Offered", "Achieved"}};
  for (const double percent : percents) lines.front().push_back(percentile_name(percent));
  markup remarks;
  bool was_never_limited = true;
  for (const comparison& rate : rates) {
    const std::string offered = number_text(*rate.facts().offered_rate);
    for (const series& one : rate.systems) {
      lines.push_back({one.label, offered, median_text(one)});
      add_percentile_cells(lines.back(), one, percents);
      const auto remark = [&](const char* style, const std::string& text) {
        if (!text.empty()) remarks += element("li", {{"class", style}}, one.label + " at " + offered + ": " + text);
      };
      remark("alert", alert_text(one));
      remark("faint", notes_text(one));
      if (!is_generator_ruled_out(one)) was_never_limited = false;
    }
  }
  if (was_never_limited) remarks += element("li", {{"class", "faint"}}, "The load generator was not the limit.");
  const row& facts = rates.front().facts();
  return element("article", {{"class", "curve"}},
                 element("h3", {}, facts.measure + ", by offered rate") +
                     unless_empty("p", "faint", settings_text(facts.settings)) +
                     unless_empty("div", "plots", curve_plot(rates, 50, styles) + curve_plot(rates, 99, styles)) +
                     html_table(lines) + unless_empty("ul", "remarks", remarks));
}

markup group_cards(const group& table) {
  const named_texts styles = styles_of(table);
  markup cards = html_list("guarantees", guarantee_lines(table));
  std::map<std::pair<std::string, std::string>, std::vector<comparison>> curves;
  for (const comparison& measure : table.measures) {
    if (measure.facts().offered_rate) {
      curves[{measure.facts().measure, measure.facts().unit}].push_back(measure);
    } else {
      cards += measure_card(measure, styles);
    }
  }
  for (const auto& curve : curves) cards += curve_card(curve.second, styles);
  return cards;
}

markup run_card(const result_file& file) {
  const run_context& context = file.content.context;
  markup facts;
  const auto add = [&](const char* name, const std::string& value) {
    if (!value.empty()) facts += element("dt", {}, name) + element("dd", {}, value);
  };
  add("Benchmark", context.benchmark);
  add("Command", context.command);
  add("Date", context.date);
  add("Commit", context.commit.empty() ? "unknown" : context.commit);
  add("Machine", context.machine.empty() ? "unknown" : context.machine);
  add("Build", join({context.compiler, context.optimization}, ", "));
  add("Settings", settings_text(context.settings));
  add("Incomplete", context.error);
  return element("article", {{"class", "run"}}, element("h3", {}, file.name) + element("dl", {}, facts));
}

}  // namespace

std::string html_page(const std::vector<result_file>& files, const compared_files& compared) {
  markup links;
  markup sections;
  int count = 0;
  const auto add_section = [&](const std::string& title, const markup& content) {
    const std::string id = "section-" + std::to_string(++count);
    links += element("a", {{"href", '#' + id}}, title);
    sections += element("section", {{"id", id}}, element("h2", {}, title) + content) + "\n";
  };
  for (const group& table : compared.groups) add_section(table.name, group_cards(table));
  markup runs;
  for (const result_file& file : files) runs += run_card(file);
  add_section("Runs", runs);
  const markup body = element("h1", {}, "Benchmark report") +
                      element("p", {{"class", "faint"}},
                              "A bar shows the median of the rounds, and its whisker shows their range. "
                              "Failed operations and incomplete rounds do not count.") +
                      html_list("warnings", compared.warnings) + element("nav", {}, links) +
                      element("main", {}, sections);
  return page_head + element("body", {}, body).source() + "\n</html>\n";
}

}  // namespace results
