// `./dev sim study`: measures how often running members are reported as failed, and how soon crashes are detected,
// depending on loss, slow members, size and parameters: with SWIM alone, with Lifeguard, and with the whole protocol.
//
// Exit code 2: the command line is wrong.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>

#include "command_line/parsed_option.hpp"
#include "exit_code.hpp"
#include "measurement_options.hpp"
#include "measurements.hpp"
#include "notation.hpp"
#include "results_writer.hpp"
#include "study_report.hpp"

namespace study {
namespace {

constexpr const char* study_footer = R"(--plot FILE draws the results as an SVG image, with gnuplot.
FALSE/H, FALSE SLOW/H: how often running members, healthy or slow, were reported as failed, per hour in the cluster.
FIRST, 90 %, LAST: seconds from a crash to its first report (median and 90th percentile) and to its last (median).
MISSED: crashes that not all healthy members reported.
More: tests/sim/study/README.md)";

struct study_options : measurement_options {
  std::vector<std::string> only;
  artillery::duration length = std::chrono::minutes{20};
};

std::vector<std::string> series_names() {
  std::vector<std::string> names;
  for (const series& one : all_series(study_options{}.length)) names.push_back(one.name);
  return names;
}

study_options parse_study_options(const std::vector<std::string>& words) {
  CLI::App app{
      "Counts false failure reports, and measures the time to detect failures, in the simulator with loss and slow "
      "members.",
      "./dev sim study"};
  app.footer(study_footer);
  study_options options;
  app.add_option("--only", options.only, "Run only these series")
      ->delimiter(',')
      ->check(CLI::IsMember(series_names()))
      ->type_name("SERIES");
  add_seed_option(app, options);
  tool::add_parsed_option(app, "--length", options.length, tool::parse_duration, "0s to 24h, such as 10m, 1h",
                          "Simulated time of each cluster; shorter with more than 32 members")
      ->type_name("DURATION")
      ->default_str("20m");
  add_output_options(app, options, "run");
  parse_options(app, words);
  return options;
}

std::vector<series> chosen_series(const study_options& options) {
  std::vector<series> chosen = all_series(options.length);
  std::erase_if(chosen, [&](const series& one) {
    return !options.only.empty() && std::find(options.only.begin(), options.only.end(), one.name) == options.only.end();
  });
  return chosen;
}

std::vector<study_result> run_all(const std::vector<series>& chosen, std::uint64_t seed,
                                  const simulator::console& where) {
  std::uint64_t total = 0;
  for (const series& one : chosen) total += one.points.size() * all_protocols.size();
  simulator::progress shown{where, "sim study"};
  std::vector<study_result> results;
  for (const series& one : chosen) {
    for (const series::point& at : one.points) {
      for (const protocol which : all_protocols) {
        shown.show(results.size(), total, " runs, " + one.name);
        results.push_back({one.name, at.x, which, at.plan.members, run_protocol(which, seed, at.plan)});
      }
    }
  }
  return results;
}

}  // namespace

int run_study(const std::vector<std::string>& words, const simulator::console& where) {
  const study_options options = parse_study_options(words);
  results_writer writer{options, where};
  const std::vector<series> chosen = chosen_series(options);
  const std::vector<study_result> results = run_all(chosen, options.seed, where);
  const bool written = writer.write(options.json ? study_json(options.seed, results) : study_tables(chosen, results),
                                    study_columns(results));
  return written ? 0 : 1;
}

}  // namespace study
