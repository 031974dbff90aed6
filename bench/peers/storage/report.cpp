#include "report.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <set>
#include <string>
#include <string_view>

#include "report_json.hpp"

namespace peers::storage {
namespace {

/// A measurement is disturbed if other programs use more than this share of one processor.
constexpr double other_programs_max = 0.1;

void print_side(const side& one) {
  const auto cell = [&one](double measurement::* figure, int digits, double factor) {
    const double value = factor * percentile(one.samples(figure), 0.5);
    value > 0 ? std::printf(" %10.*f", digits, value) : std::printf(" %10s", "-");
  };
  std::printf("  %-26s", one.name.c_str());
  cell(&measurement::per_second, 0, 1);
  cell(&measurement::median, 0, 1);
  cell(&measurement::slowest, 0, 1);
  cell(&measurement::processor, 2, 1);
  cell(&measurement::load_share, 0, 100);
  if (const double writes = percentile(one.samples(&measurement::writes_per_second), 0.5); writes > 0)
    std::printf("  beside %.0f writes/s", writes);
  std::printf("\n");
}

/// Prints the medians of each product under each load.
void print_trials(const std::vector<comparison>& all) {
  std::set<std::string> printed;
  for (const comparison& one : all) {
    if (one.source.sides.empty() || !printed.insert(one.source.load).second) continue;
    if (printed.size() == 1)
      std::printf("%28s %10s %10s %10s %10s %10s\n", "", "per second", "median us", "99 % us", "server us", "load %");
    std::printf("%s\n", one.source.load.c_str());
    for (const side& each : one.source.sides) print_side(each);
  }
  if (!printed.empty()) std::printf("\n");
}

std::string fixed(double value, int digits) {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.*f", digits, value);
  return text.data();
}

std::string target_text(const comparison& one) {
  std::string text;
  if (one.wanted.least) text += " >= " + fixed(*one.wanted.least, 2);
  if (one.wanted.most) text += " <= " + fixed(*one.wanted.most, 2);
  if (one.wanted.in_every_round) text += " in every round";
  if (one.is_given_up()) text += ", given up:";
  if (const auto share = one.wanted_of_floor()) text += ' ' + fixed(*share, 2) + " of floor";
  return text.empty() ? text : text.substr(1);
}

using table_row = std::vector<std::string>;

table_row cells_of(const comparison& one) {
  const int digits = one.ours() < 100 ? 2 : 0;
  const auto [lowest, highest] = one.ratio_range();
  const auto if_floor = [&one](double value, int with) { return one.floor_samples.empty() ? "" : fixed(value, with); };
  const char* const result = one.met() ? "met" : "MISSED";
  return {one.measure,
          one.unit,
          fixed(one.ours(), digits),
          one.beside,
          fixed(one.theirs(), digits),
          if_floor(one.floor(), digits),
          fixed(one.ratio(), 2),
          fixed(lowest, 2) + " to " + fixed(highest, 2),
          if_floor(one.floor_ratio(), 2),
          if_floor(one.share_of_floor(), 2),
          fixed(100 * one.source.other_programs, 0) + " %",
          target_text(one),
          one.wanted.is_set() ? result : ""};
}

void print_ratios(const std::vector<comparison>& all) {
  constexpr std::string_view alignments = "llrlrrrrrrrll";
  std::vector<table_row> rows{
      {"", "", "ours", "beside", "theirs", "floor", "ratio", "rounds", "floor's", "of floor", "others", "target", ""}};
  for (const comparison& one : all) rows.push_back(cells_of(one));
  std::vector<std::size_t> widths(alignments.size());
  for (const table_row& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  for (const table_row& row : rows) {
    std::string line;
    for (std::size_t i = 0; i < row.size(); ++i) {
      const std::string padding(widths[i] - row[i].size(), ' ');
      line.append(alignments[i] == 'l' ? row[i] + padding : padding + row[i]).append("  ");
    }
    std::printf("%s\n", line.substr(0, line.find_last_not_of(' ') + 1).c_str());
  }
}

void print_tables(const std::vector<comparison>& all, std::size_t busy) {
  if (busy != 0) std::printf("Busy threads beside all measurements: %zu\n\n", busy);
  print_trials(all);
  print_ratios(all);
}

void warn_of_other_programs(const std::vector<comparison>& all) {
  std::size_t disturbed = 0;
  double highest = 0;
  for (const comparison& one : all) {
    if (one.source.other_programs > other_programs_max) ++disturbed;
    highest = std::max(highest, one.source.other_programs);
  }
  if (disturbed == 0) return;
  std::fprintf(stderr,
               "warning: other programs disturbed %zu of %zu rows, with up to %.0f %% of a processor; repeat the run "
               "on a quiet machine\n",
               disturbed, all.size(), 100 * highest);
}

void print_missed(const comparison& one) {
  std::fprintf(stderr, "missed by %.1f %%: %s, beside %s\n", 100 * (1 - one.attainment()), one.measure.c_str(),
               one.beside.c_str());
}

}  // namespace

std::string summary_of(const comparison& one) {
  const std::string near_floor = one.wanted_of_floor() ? ", " + fixed(one.share_of_floor(), 2) + " of floor" : "";
  return fixed(one.ratio(), 2) + near_floor + " (" + target_text(one) + ')';
}

bool print(const std::vector<comparison>& all, std::size_t busy, bool as_json) {
  if (as_json) {
    std::printf("%s\n", json_text(all, busy).c_str());
  } else {
    print_tables(all, busy);
  }
  std::fflush(stdout);
  warn_of_other_programs(all);
  bool are_all_met = true;
  for (const comparison& one : all) {
    if (one.met()) continue;
    print_missed(one);
    are_all_met = false;
  }
  return are_all_met;
}

}  // namespace peers::storage
