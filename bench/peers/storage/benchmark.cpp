#include "benchmark.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cmath>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <thread>

#include "own_network.hpp"
#include "processor_time.hpp"
#include "results/quantity.hpp"
#include "run_resources.hpp"
#include "support/scratch_directory.hpp"

namespace peers::storage {
namespace {

struct command_line {
  settings wanted;
  std::vector<std::string> only;
  double round_seconds = seconds(wanted.plan.round);
  std::size_t busy = 0;
  std::string ours = ARTILLERY_COMMAND;
  std::string other;
};

void add_options(CLI::App& app, command_line& given, const std::vector<named_trial>& trials) {
  std::vector<std::string> names(trials.size());
  std::ranges::transform(trials, names.begin(), &named_trial::name);
  const auto add_number = [&app](const char* name, auto& value, const CLI::Range& range, const char* help) {
    app.add_option(name, value, help)->check(range)->capture_default_str();
  };
  settings& wanted = given.wanted;
  app.add_flag("--peers", wanted.with_peers, "Also measure etcd, and Valkey or Redis");
  app.add_option("--only", given.only, "Run only these trials")->delimiter(',')->check(CLI::IsMember(names));
  app.add_option("--loads", wanted.loads, "In `reads` and `writes`, only these loads, as CLIENTSxDEPTH")
      ->delimiter(',');
  app.add_flag("--floors,!--no-floors", wanted.with_floors,
               "Measure the floors of reads and writes, and reads at the tail only");
  app.add_flag("--whole-rounds", wanted.plan.has_whole_rounds,
               "Measure each round without a break, instead of in short turns");
  app.add_flag("--server-time", wanted.with_server_time, "Also report the servers' CPU time per operation");
  add_number("--rounds", wanted.plan.rounds, {1, 1000}, "Measurements of each system");
  add_number("--seconds", given.round_seconds, {0.1, 60.0}, "Time of each system in a round");
  add_number("--objects", wanted.objects, {10'000, 100'000'000}, "Objects in `memory` or `restart`");
  add_number("--busy", given.busy, {0, 1000}, "Threads that compete for the CPUs");
  if (std::ranges::count(names, "growth") != 0)
    add_number("--overwrites", wanted.overwrites, {10, 1'000'000'000}, "Writes in `growth`");
  if (std::ranges::count(names, "capacity") != 0)
    add_number("--share", wanted.cpu_percent, {5, 100}, "Percent of a CPU for each agent with a limit");
  app.add_option("--artillery", given.ours, "The artillery command to measure")->check(CLI::ExistingFile);
  app.add_option("--other", given.other, "Another artillery command, as a baseline")->check(CLI::ExistingFile);
}

settings settings_of(const command_line& given) {
  settings made = given.wanted;
  made.plan.round = std::chrono::round<std::chrono::milliseconds>(std::chrono::duration<double>{given.round_seconds});
  made.builds.push_back({std::filesystem::absolute(given.ours)});
  if (!given.other.empty())
    made.builds.push_back({.path = std::filesystem::absolute(given.other), .is_baseline = true});
  return made;
}

/// Returns the type of the file system that holds this path: that of the last mount above it.
std::string file_system_of(const std::string& path) {
  const std::string folder = std::filesystem::canonical(path).string() + '/';
  std::ifstream mounts{"/proc/self/mounts"};
  std::string found = "unknown";
  for (std::string device, place, type, rest; mounts >> device >> place >> type && std::getline(mounts, rest);) {
    if (place == "/" || folder.starts_with(place + '/')) found = type;
  }
  return found;
}

results::named_texts recorded_settings(const command_line& given) {
  results::named_texts all{{"seconds", results::number_text(given.round_seconds)},
                           {"file_system", file_system_of(support::scratch_directory{}.path())}};
  if (!given.wanted.plan.has_whole_rounds) all["turns"] = "short";
  if (given.busy != 0) all["busy_threads"] = std::to_string(given.busy);
  return all;
}

void spin(const std::stop_token& token) {
  while (!token.stop_requested()) {
  }
}

/// A failure marks the run as incomplete, and keeps the rows that were measured.
void run_trial(const named_trial& trial, trial_context context, results::run& into) {
  constexpr double disturbing_cpu_share = 0.1;
  const artillery::time_point began = artillery::clock::now();
  const other_programs others;
  try {
    trial.run(context);
    std::fprintf(stderr, "%s: done in %.1f s\n", trial.name.c_str(), seconds(artillery::clock::now() - began));
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "%s: failed: %s\n", trial.name.c_str(), failed.what());
    into.context.error += (into.context.error.empty() ? "" : "; ") + trial.name + ": " + failed.what();
  }
  const bool is_disturbed = others.share() > disturbing_cpu_share;
  for (results::row& each : context.found.rows) {
    if (is_disturbed) each.note.append(each.note.empty() ? "" : " ").append("Other programs used over 10 % of a CPU.");
    into.add(each);
  }
}

void run_trials(const std::vector<named_trial>& trials, const command_line& given, results::run& into) {
  const auto interrupt = demo::interrupts();
  const support::scratch_directory scratch;
  const own_network network{scratch.path() + "/network.log"};
  const place at{scratch.path(), interrupt.number()};
  std::vector<std::jthread> competitors(given.busy);
  for (std::jthread& each : competitors) each = std::jthread{spin};
  for (const named_trial& each : trials) {
    if (given.only.empty() ? !each.is_default : std::ranges::count(given.only, each.name) == 0) continue;
    const support::scratch_directory files;
    run_trial(each, {settings_of(given), {files.path(), at.interrupt}}, into);
    if (at.is_interrupted()) {
      into.context.error = "interrupted";
      return;
    }
  }
}

}  // namespace

int run_benchmark(const std::string& name, const std::vector<named_trial>& trials, int count, char** words) {
  command_line given;
  CLI::App app{"Measures chains of agents; see bench/peers/" + name + "/README.md. Needs root.", "bench_" + name};
  add_options(app, given, trials);
  try {
    app.parse(count, words);
    results::run run = results::start_run(name, recorded_settings(given));
    if (const std::string missing = own_network::missing(); missing.empty()) {
      run_trials(trials, given, run);
    } else {
      std::fprintf(stderr, "bench_%s: skipped: it needs %s\n", name.c_str(), missing.c_str());
    }
    run.print();
    return run.context.error.empty() ? 0 : 1;
  } catch (const CLI::ParseError& wrong) {
    return app.exit(wrong) == 0 ? 0 : 2;
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "bench_%s: %s\n", name.c_str(), failed.what());
    return 1;
  }
}

}  // namespace peers::storage
