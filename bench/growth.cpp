// Each operation of the data model at its usual size and at ten times that, at a node that forms a chain by itself.
// Compares its CPU time and its memory at both sizes, in up to three rounds. Memory below 2 MiB counts as 2 MiB.
//
//   bench_growth [text]   runs only the operations whose names contain the text

#include <algorithm>
#include <cstdio>
#include <optional>
#include <stdexcept>
#include <string>

#include "floor_row.hpp"
#include "growth/operations.hpp"
#include "measure_and_print.hpp"

namespace {

constexpr double ratio_max = 15;
constexpr double mebibyte = 1U << 20U;
/// The allocator takes memory from the system in steps, so smaller figures say nothing.
constexpr double bytes_min = 2 * mebibyte;

void add_round(results::run& run, const bench::growth::operation& what, const bench::growth::cost& usual,
               const bench::growth::cost& tenfold) {
  const auto add_pair = [&](const std::string& quantity, const char* unit, double small, double large) {
    const char* const baseline = "a tenth of the size";
    const results::row ours{.group = "Growth",
                            .measure = quantity + " for " + std::to_string(10 * what.usual_size) + ' ' + what.name,
                            .value = large,
                            .unit = unit,
                            .better = results::lower,
                            .targets = {{.at_most = ratio_max, .of = baseline}}};
    run.add(ours);
    run.add(bench::floor_row(ours, baseline, small));
  };
  add_pair("CPU time", "ms", usual.seconds * 1000, tenfold.seconds * 1000);
  add_pair("Memory", "MiB", std::max(usual.bytes, bytes_min) / mebibyte, std::max(tenfold.bytes, bytes_min) / mebibyte);
}

/// Returns false if the operation fails. Both sizes run in each round, since the speed of a shared machine changes
/// within seconds.
bool measure_growth(results::run& run, const bench::growth::operation& what) {
  constexpr double long_run_seconds = 2;  // such a run is not repeated
  std::fprintf(stderr, "%s\n", what.name.c_str());
  for (int round = 0; round < 3; ++round) {
    const auto usual = bench::growth::measure(what, what.usual_size);
    const auto tenfold = usual ? bench::growth::measure(what, 10 * what.usual_size) : std::nullopt;
    if (!usual || !tenfold) return false;
    add_round(run, what, *usual, *tenfold);
    if (round == 0 && tenfold->seconds >= long_run_seconds) break;
  }
  return true;
}

}  // namespace

int main(int argc, char** argv) {
  const std::string wanted = argc > 1 ? argv[1] : "";
  auto chosen = bench::growth::all_operations();
  std::erase_if(chosen, [&](const auto& each) { return each.name.find(wanted) == std::string::npos; });
  if (argc > 2 || chosen.empty()) {
    std::fputs("usage: bench_growth [text], with a part of an operation's name, such as 'lock'\n", stderr);
    return 2;
  }
  auto run = results::start_run("growth");
  return bench::measure_and_print(run, [&] {
    std::string failed;
    for (const auto& each : chosen) {
      if (!measure_growth(run, each)) failed += (failed.empty() ? "" : "; ") + each.name;
    }
    if (!failed.empty()) throw std::runtime_error{"these operations failed: " + failed};
  });
}
