#include "report.hpp"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <set>
#include <string>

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

void print_ratio(const comparison& one, int width) {
  const int digits = one.ours() < 100 ? 2 : 0;
  const auto [lowest, highest] = one.ratio_range();
  std::printf("%-*s  ours %9.*f %-3s  %-14s %9.*f  ratio %5.2f (%5.2f to %5.2f)  others %3.0f %%", width,
              one.measure.c_str(), digits, one.ours(), one.unit.c_str(), one.beside.c_str(), digits, one.theirs(),
              one.ratio(), lowest, highest, 100 * one.source.other_programs);
  if (one.least || one.most) std::printf("  target");
  if (one.least) std::printf(" >= %.2f", *one.least);
  if (one.most) std::printf(" <= %.2f", *one.most);
  if (one.least || one.most) std::printf(" %s", one.met() ? "met" : "MISSED");
  if (!one.floor_samples.empty()) std::printf("  bare server %.2f", one.floor_ratio());
  std::printf("\n");
}

void print_tables(const std::vector<comparison>& all, std::size_t busy) {
  if (busy != 0) std::printf("Busy threads beside all measurements: %zu\n\n", busy);
  print_trials(all);
  std::size_t width = 0;
  for (const comparison& one : all) width = std::max(width, one.measure.size());
  for (const comparison& one : all) print_ratio(one, static_cast<int>(width));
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
  const bool is_low = one.least && one.ratio() < *one.least;
  const double target = is_low ? *one.least : *one.most;
  std::fprintf(stderr, "missed: %s, beside %s: ratio %.2f, wanted at %s %.2f: %.1f %% too %s", one.measure.c_str(),
               one.beside.c_str(), one.ratio(), is_low ? "least" : "most", target,
               100 * std::abs(one.ratio() / target - 1), is_low ? "low" : "high");
  if (!one.floor_samples.empty()) std::fprintf(stderr, "; the bare server reaches %.2f", one.floor_ratio());
  std::fprintf(stderr, "\n");
}

}  // namespace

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
