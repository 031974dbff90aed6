// Measures artillery nodes and, with --peers, nodes of memberlist and Serf, all as processes on this machine: how soon
// nodes know each other, what they cost when idle, how fast events, failures and leaves are reported, and whether there
// are false reports. The peers run with their defaults, and also with a gossip interval of 20 ms.
//
//   ./dev bench membership --peers [--nodes 8,32,64] [--only views,idle,…] [--busy 4] [-o table|json] [--columns FILE]

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cstdio>
#include <fstream>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "bench_row.hpp"
#include "exit_code.hpp"
#include "library.hpp"
#include "own_network.hpp"
#include "run_resources.hpp"
#include "samples.hpp"
#include "support/scratch_directory.hpp"
#include "trials.hpp"

namespace {

/// Starts threads that compete with the nodes for the processors, until the threads are destroyed.
std::vector<std::jthread> busy_threads(std::size_t count) {
  std::vector<std::jthread> made(count);
  for (std::jthread& one : made) {
    one = std::jthread{[](const std::stop_token& stop) {
      while (!stop.stop_requested()) {
      }
    }};
  }
  return made;
}

int run(const peers::settings& wanted, std::size_t busy, const std::string& format, const std::string& columns) {
  if (const std::string missing = peers::own_network::missing(); !missing.empty()) {
    std::fprintf(stderr, "bench_membership: skipped: it needs %s\n", missing.c_str());
    return 0;
  }
  for (const peers::library of : wanted.libraries) {
    if (::access(peers::program_of(of).c_str(), X_OK) == 0) continue;
    std::fprintf(stderr, "bench_membership: %s was not built; Debian: apt-get install %s, and configure again\n",
                 peers::program_of(of).c_str(),
                 "golang-go golang-github-hashicorp-memberlist-dev golang-github-hashicorp-serf-dev");
    return 1;
  }
  const auto interrupt = demo::interrupts();
  const support::scratch_directory scratch;
  const auto competitors = busy_threads(busy);  // after interrupts(), so that they inherit the signal mask
  peers::trials trials{wanted, scratch.path(), interrupt.number()};
  trials.run();
  const auto rows = peers::rows_of(trials.samples());
  if (!columns.empty()) std::ofstream{columns} << peers::columns_of(trials.samples());
  if (format == "json") {
    nlohmann::json all = bench::to_json(rows);
    for (nlohmann::json& row : all) row["busy_threads"] = busy;
    std::printf("%s\n", all.dump(2).c_str());
  } else {
    std::printf("%s%s", bench::to_table(rows).c_str(), bench::to_percentile_table(rows).c_str());
  }
  return bench::tell_missed(rows) ? 0 : 1;
}

}  // namespace

int main(int count, char** words) {
  peers::settings wanted;
  bool with_peers = false;
  std::size_t busy = 0;
  int quiet = static_cast<int>(wanted.quiet.count());
  std::string format = "table";
  std::string columns;
  CLI::App app{"Measures nodes of a cluster as processes, each cluster in a network of its own. Needs root.",
               "bench_membership"};
  app.add_flag("--peers", with_peers, "Also nodes of memberlist and Serf");
  app.add_option("--nodes", wanted.sizes, "How many in a cluster")
      ->delimiter(',')
      ->check(CLI::Range(4, 200))
      ->capture_default_str();
  app.add_option("--rounds", wanted.rounds, "How often all start at once, and many are killed at once")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  app.add_option("--events", wanted.events, "How many events, for each size")
      ->check(CLI::Range(1, 100'000))
      ->capture_default_str();
  app.add_option("--kills", wanted.kills, "How many are killed, and how many leave")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  app.add_option("--seconds", quiet, "How long an idle cluster is watched, and one that loses datagrams")
      ->check(CLI::Range(1, 3600))
      ->capture_default_str();
  app.add_option("--only", wanted.only, "Only these measures")
      ->delimiter(',')
      ->check(CLI::IsMember(peers::trials::groups()));
  app.add_option("--busy", busy, "Number of threads that keep the processors busy")
      ->check(CLI::Range(0, 256))
      ->capture_default_str();
  app.add_option("-o,--format", format, "How to print")->check(CLI::IsMember({"table", "json"}))->capture_default_str();
  app.add_option("--columns", columns, "Also each figure, to this file, for bench/peers/membership/plot.gp");
  CLI11_PARSE(app, count, words);
  wanted.quiet = std::chrono::seconds{quiet};
  wanted.libraries = {peers::library::ours};
  if (with_peers) wanted.libraries.assign(peers::all_libraries.begin(), peers::all_libraries.end());
  try {
    return run(wanted, busy, format, columns);
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "bench_membership: %s\n", failed.what());
    return 1;
  }
}
