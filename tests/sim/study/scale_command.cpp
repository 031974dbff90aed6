// `./dev sim scale`: measures membership in clusters of growing size: the time to detect a failure, the traffic of a
// member, and the speed and memory of the simulator.
//
// Exit code 1: a member did not learn of all others, a crash was not reported in time, or a running member was reported
// as failed. Exit code 2: the command line is wrong.
#include <chrono>
#include <optional>
#include <ostream>
#include <utility>

#include "command_line/parsed_option.hpp"
#include "exit_code.hpp"
#include "measurement_options.hpp"
#include "measurements.hpp"
#include "notation.hpp"
#include "results_writer.hpp"
#include "run_words.hpp"
#include "scale_report.hpp"

namespace study {

namespace sim = artillery::sim;

namespace {

constexpr std::size_t members_least = 8;
constexpr std::size_t members_most = 10'000;

constexpr const char* scale_footer = R"(--plot FILE draws the results as an SVG image, with gnuplot.
Times are in seconds: median / longest. Rates are per member and second, in an idle cluster.
Memory: about 300 bytes for each pair of members; 5000 members need 8 GiB.
More: tests/worlds/membership/membership_scale.hpp)";

struct scale_options : measurement_options {
  std::vector<std::uint64_t> sizes = {8, 16, 32, 64, 128, 256, 512, 1'000};
  artillery::duration idle = sim::scale_plan{}.idle;
  std::uint64_t crashes = sim::scale_plan{}.single_deaths;
};

std::optional<std::vector<std::uint64_t>> parse_sizes(const std::string& text) {
  auto sizes = simulator::parse_numbers(text);
  if (!sizes || sizes->empty() || sizes->front() < members_least || sizes->back() > members_most) return std::nullopt;
  return sizes;
}

scale_options parse_scale_options(const std::vector<std::string>& words) {
  CLI::App app{
      "Runs clusters of growing size in the simulator. Measures how soon failures are detected, and the traffic of a "
      "member.",
      "./dev sim scale"};
  app.footer(scale_footer);
  scale_options options;
  tool::add_parsed_option(app, "--sizes", options.sizes, parse_sizes,
                          "numbers from 8 to 10000, separated by commas, such as 8,64,1000", "Numbers of members")
      ->type_name("NUMBERS")
      ->default_str("8,16,…,512,1000");
  add_seed_option(app, options);
  tool::add_parsed_option(app, "--idle", options.idle, tool::parse_duration, "0s to 24h, such as 60s, 2m",
                          "How long to measure the traffic of the idle cluster")
      ->type_name("DURATION")
      ->default_str("1m");
  tool::add_parsed_option(app, "--deaths", options.crashes, tool::parse_number, "a whole number",
                          "Number of members that crash, one after another")
      ->type_name("N")
      ->default_str("10");
  add_output_options(app, options, "size");
  parse_options(app, words);
  return options;
}

scale_result measure_size(const scale_options& options, std::uint64_t members, const simulator::console& where) {
  simulator::progress shown{where, "sim scale, " + std::to_string(members) + " members"};
  scale_result result;
  result.used = measure_resources([&] {
    sim::membership_scale cluster{options.seed,
                                  {.members = members, .idle = options.idle, .single_deaths = options.crashes}};
    result.figures = cluster.run([&](artillery::duration simulated, const char* step) {
      const auto elapsed = std::chrono::duration_cast<std::chrono::seconds>(simulated).count();
      shown.show(static_cast<std::uint64_t>(elapsed), 0, std::string{" s simulated, "} + step);
    });
  });
  return result;
}

}  // namespace

int run_scale(const std::vector<std::string>& words, const simulator::console& where) {
  const scale_options options = parse_scale_options(words);
  results_writer writer{options, where};
  std::vector<scale_result> results;
  for (const std::uint64_t members : options.sizes) results.push_back(measure_size(options, members, where));
  const bool written =
      writer.write(options.json ? scale_json(options.seed, results) : scale_tables(results), scale_columns(results));
  const std::vector<std::string> failures = scale_failures(results);
  for (const std::string& failure : failures) where.err << "sim scale: " << failure << "\n";
  return failures.empty() && written ? 0 : 1;
}

}  // namespace study
