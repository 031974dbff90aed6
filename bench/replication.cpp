// Measures reads and writes at chains of agents in memory, beside Redis, etcd and floors.
//
//   ./dev bench replication --peers [--only GROUP,…] [--rounds N] [--seconds S] [--share PERCENT] [--busy N]
//                                   [-o table|json] [--columns FILE]
//
// Groups: reads, spread, batches, writes, etcd, threads, capacity, contention, large, mixes, transactions,
// scans, watches, expiry.

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cstdio>
#include <fstream>
#include <string>
#include <vector>

#include "busy_threads.hpp"
#include "columns.hpp"
#include "load.hpp"
#include "own_network.hpp"
#include "report.hpp"
#include "run_resources.hpp"
#include "support/scratch_directory.hpp"
#include "trials.hpp"

namespace {

using peers::replication::settings;
using peers::replication::trials;

/// A group that fails does not cost the results of the others. Returns whether all have succeeded.
bool run_groups(trials& of, const std::vector<std::string>& groups, int interrupt) {
  bool have_all_succeeded = true;
  for (const std::string& group : groups) {
    const artillery::time_point began = artillery::clock::now();
    try {
      of.run(group);
      std::fprintf(stderr, "%s: done in %.0f s\n", group.c_str(),
                   peers::storage::seconds(artillery::clock::now() - began));
    } catch (const std::exception& failed) {
      peers::storage::pause(interrupt, {});  // an interrupt ends the whole run
      std::fprintf(stderr, "%s: failed: %s\n", group.c_str(), failed.what());
      have_all_succeeded = false;
    }
  }
  return have_all_succeeded;
}

int run(const settings& wanted, bool as_json, const std::string& columns) {
  if (const std::string missing = peers::own_network::missing(); !missing.empty()) {
    std::fprintf(stderr, "bench_replication: skipped: it needs %s\n", missing.c_str());
    return 0;
  }
  if (::access(REDIS_PROGRAMS "/redis-benchmark", X_OK) != 0) {
    std::fprintf(stderr,
                 "bench_replication: there is no " REDIS_PROGRAMS "; './dev bench replication --peers' makes it\n");
    return 1;
  }
  std::ofstream columns_file;
  if (!columns.empty()) columns_file.open(columns);
  if (!columns_file) {
    std::fprintf(stderr, "bench_replication: cannot write to %s\n", columns.c_str());
    return 1;
  }
  const auto interrupt = demo::interrupts();
  const support::scratch_directory scratch;
  const peers::own_network network{scratch.path() + "/network.log"};
  trials all{wanted, {REDIS_PROGRAMS, scratch.path(), interrupt.number()}};
  const auto competitors = peers::storage::busy_threads(wanted.busy);
  const bool is_complete = run_groups(all, wanted.groups, interrupt.number());
  if (!columns.empty()) peers::replication::write_columns(columns_file, all.results(), all.points());
  return peers::storage::print(all.results(), wanted.busy, as_json) && is_complete ? 0 : 1;
}

}  // namespace

int main(int count, char** words) {
  bool with_peers = false;
  settings wanted{.groups = trials::groups()};
  double seconds = peers::storage::seconds(wanted.length);
  std::string columns;
  std::string format = "table";
  CLI::App app{"Compares a chain in memory with Redis and etcd. Needs root.", "bench_replication"};
  app.add_flag("--peers", with_peers, "Measure; without it, the benchmark does nothing");
  app.add_option("--only", wanted.groups, "Only these measures")
      ->delimiter(',')
      ->check(CLI::IsMember(trials::groups()));
  app.add_option("--rounds", wanted.rounds, "How often each product is measured")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  app.add_option("--seconds", seconds, "How long one measurement takes")
      ->check(CLI::Range(0.2, 60.0))
      ->capture_default_str();
  app.add_option("--share", wanted.share, "Percent of a processor for each agent in `capacity` and `contention`")
      ->check(CLI::Range(5, 100))
      ->capture_default_str();
  app.add_option("--busy", wanted.busy, "How many threads compete for the processors")
      ->check(CLI::Range(0, 1000))
      ->capture_default_str();
  app.add_option("--columns", columns, "Also the figures, to this file, for bench/peers/replication/plot.gp");
  app.add_option("-o,--format", format, "How to print")->check(CLI::IsMember({"table", "json"}))->capture_default_str();
  CLI11_PARSE(app, count, words);
  wanted.length = std::chrono::round<std::chrono::milliseconds>(std::chrono::duration<double>{seconds});
  if (!with_peers) {
    std::fprintf(stderr, "bench_replication: skipped: it only compares with peers; add --peers\n");
    return 0;
  }
  try {
    return run(wanted, format == "json", columns);
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "bench_replication: %s\n", failed.what());
    return 1;
  }
}
