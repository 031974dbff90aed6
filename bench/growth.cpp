// Each operation of the data model at its usual size and at ten times that, at a node that forms a chain by itself.
// Prints by how much its processor time and its memory grow. Each row has the median of three pairs of runs. Memory
// below 2 MiB counts as 2 MiB. Exits with 1 if a ratio is above 15, or an operation fails.
//
//   bench_growth [text]   runs only the operations whose names contain the text

#include <algorithm>
#include <cstdio>
#include <exception>
#include <optional>
#include <string>
#include <vector>

#include "growth/operations.hpp"

namespace {

constexpr double ratio_max = 15;
constexpr double mebibyte = 1U << 20U;
/// The allocator takes memory from the system in steps, so smaller figures say nothing.
constexpr double bytes_min = 2 * mebibyte;

struct cost_pair {
  bench::growth::cost usual;
  bench::growth::cost tenfold;

  [[nodiscard]] double time_ratio() const noexcept { return tenfold.seconds / usual.seconds; }
  [[nodiscard]] double memory_ratio() const noexcept {
    return std::max(tenfold.bytes, bytes_min) / std::max(usual.bytes, bytes_min);
  }
};

/// The two runs of a pair follow each other, since the speed of a shared machine changes within seconds.
std::optional<cost_pair> median_pair(const bench::growth::operation& what) {
  constexpr double long_run_seconds = 2;  // such a run is not repeated
  std::vector<cost_pair> pairs;
  while (pairs.empty() || (pairs.size() < 3 && pairs.front().tenfold.seconds < long_run_seconds)) {
    const auto usual = bench::growth::measure(what, what.usual_size);
    const auto tenfold = usual ? bench::growth::measure(what, 10 * what.usual_size) : std::nullopt;
    if (!usual || !tenfold) return std::nullopt;
    pairs.push_back({*usual, *tenfold});
  }
  std::ranges::sort(pairs, {}, &cost_pair::time_ratio);
  return pairs[pairs.size() / 2];
}

/// Prints a row, and returns whether it meets the target.
bool report_growth(const bench::growth::operation& what) {
  const std::optional<cost_pair> costs = median_pair(what);
  std::printf("%-38s %8zu", what.name.c_str(), what.usual_size);
  if (!costs) {
    std::puts("  FAILED");
    return false;
  }
  const bool is_met = costs->time_ratio() <= ratio_max && costs->memory_ratio() <= ratio_max;
  std::printf(" %8.1f %8.1f %6.1f %8.1f %8.1f %6.1f  <= %.0f %s\n", costs->usual.seconds * 1000,
              costs->tenfold.seconds * 1000, costs->time_ratio(), costs->usual.bytes / mebibyte,
              costs->tenfold.bytes / mebibyte, costs->memory_ratio(), ratio_max, is_met ? "met" : "MISSED");
  return is_met;
}

}  // namespace

int main(int argc, char** argv) try {
  const std::string wanted = argc > 1 ? argv[1] : "";
  auto chosen = bench::growth::all_operations();
  std::erase_if(chosen, [&](const auto& each) { return each.name.find(wanted) == std::string::npos; });
  if (argc > 2 || chosen.empty()) {
    std::fputs("usage: bench_growth [text], with a part of an operation's name, such as 'lock'\n", stderr);
    return 2;
  }
  std::printf("%-38s %8s %8s %8s %6s %8s %8s %6s  target\n", "", "size", "ms", "at 10 x", "ratio", "MiB", "at 10 x",
              "ratio");
  bool all_met = true;
  for (const auto& each : chosen) {
    std::fflush(stdout);
    all_met = report_growth(each) && all_met;
  }
  return all_met ? 0 : 1;
} catch (const std::exception& error) {
  std::fprintf(stderr, "bench_growth: %s\n", error.what());
  return 1;
}
