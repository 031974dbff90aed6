#include "results/report/terminal.hpp"

#include <algorithm>

#include "admin/text/printable.hpp"
#include "results/quantity.hpp"
#include "results/report/phrases.hpp"
#include "results/targets.hpp"

namespace results {
namespace {

using artillery::admin::columns_of;

std::string padding(const std::string& cell, std::size_t width) {
  return std::string(width - columns_of(cell), ' ');
}

/// What stands below the figure of a system, a line for each.
std::vector<std::string> remarks_on(const series& one, const comparison& measure) {
  std::vector<std::string> percentiles;
  for (const auto& [percent, value] : one.percentiles())
    percentiles.push_back(percentile_name(percent) + ' ' + quantity_text(value, one.percentile_unit()));
  std::vector<std::string> lines;
  for (const verdict& judged : verdicts(one, measure)) lines.push_back("target " + judged.text);
  add_once(lines, failures_text(one));
  add_once(lines, join(percentiles, ", "));
  if (is_generator_limited(one)) lines.push_back(generator_text(one));
  add_once(lines, notes_text(one));
  return lines;
}

std::string terminal_table(const group& table) {
  std::size_t label_width = 0;
  std::size_t median_width = 0;
  for (const comparison& measure : table.measures) {
    for (const series& one : measure.systems) {
      label_width = std::max(label_width, columns_of(one.label));
      median_width = std::max(median_width, columns_of(median_text(one)));
    }
  }
  const std::string next_line = '\n' + std::string(label_width + median_width + 6, ' ');
  std::string text = table.name + '\n' + std::string(columns_of(table.name), '=') + '\n';
  for (const comparison& measure : table.measures) {
    text += measure.title() + '\n';
    for (const series& one : measure.systems) {
      const std::string median = median_text(one);
      const std::string cells =
          one.label + padding(one.label, label_width + 2) + padding(median, median_width) + median;
      std::vector<std::string> remarks = remarks_on(one, measure);
      remarks.insert(remarks.begin(), join({range_text(one), ratios_text(one, measure)}, "; "));
      text += "  " + join({cells, join(remarks, next_line)}, "  ") + '\n';
    }
  }
  for (const std::string& line : guarantee_lines(table)) text += "* " + line + '\n';
  return text;
}

}  // namespace

std::string terminal_tables(const compared_files& compared) {
  std::string text;
  for (const group& table : compared.groups) text += (text.empty() ? "" : "\n") + terminal_table(table);
  return text;
}

}  // namespace results
