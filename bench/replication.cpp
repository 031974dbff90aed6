// Measures chains of agents beside Valkey or Redis, etcd and floors.
//
//   ./dev bench replication --peers [--only NAME,…] [--rounds N] [--seconds S] [--objects N] [--share PERCENT]
//                                   [--busy N] [--artillery PROGRAM] [--other PROGRAM] [-o table|json] [--columns FILE]
//
// `targets` is the table of targets. Its rows: writes1, writes16, writes64, deep-writes, reads1, reads16, reads64,
// deep-reads, memory, one-key, durable, restart, checkpoint, large.
// Further groups: spread, polling, etcd, threads, capacity, routing, contention, mixes, transactions, scans, watches,
// expiry.

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <fstream>
#include <optional>
#include <string>
#include <vector>

#include "busy_threads.hpp"
#include "columns.hpp"
#include "load.hpp"
#include "own_network.hpp"
#include "report.hpp"
#include "run_resources.hpp"
#include "support/scratch_directory.hpp"
#include "targets.hpp"
#include "trials.hpp"

namespace {

namespace storage = peers::storage;
using peers::replication::trials;

struct options {
  peers::replication::settings measured;
  std::vector<std::string> only;
  std::size_t busy = 0;  ///< threads that compete for the processors
  std::string ours = storage::built_command();
  std::string other;
  std::string columns;
  std::string format = "table";

  [[nodiscard]] bool has(const std::string& name) const { return only.empty() || std::ranges::count(only, name) != 0; }
};

/// A measurement that fails does not cost the results of the others. Returns whether it has succeeded.
template <class Measure>
bool attempt(const std::string& name, int interrupt, Measure measure) {
  const artillery::time_point began = artillery::clock::now();
  try {
    measure();
    std::fprintf(stderr, "%s: done in %.1f s\n", name.c_str(), storage::seconds(artillery::clock::now() - began));
    return true;
  } catch (const std::exception& failed) {
    storage::pause(interrupt, {});  // an interrupt ends the whole run
    std::fprintf(stderr, "%s: failed: %s\n", name.c_str(), failed.what());
    return false;
  }
}

struct findings {
  std::vector<storage::comparison> rows;
  std::vector<peers::replication::point> points;
  bool is_complete = true;

  void add(const std::vector<storage::comparison>& more) { rows.insert(rows.end(), more.begin(), more.end()); }
};

findings measure_all(const options& wanted, const storage::place& at) {
  findings found;
  for (const auto& row : peers::replication::target_rows()) {
    if (!wanted.has("targets") && !wanted.has(row.name)) continue;
    found.is_complete &= attempt(row.name, at.interrupt, [&] { found.add(row.measure(at, wanted.measured)); });
  }
  std::optional<trials> further;
  for (const std::string& group : trials::groups()) {
    if (!wanted.has(group)) continue;
    found.is_complete &=
        attempt(group, at.interrupt, [&] { (further ? *further : further.emplace(wanted.measured, at)).run(group); });
  }
  if (further) {
    found.add(further->results());
    found.points = further->points();
  }
  return found;
}

std::vector<std::string> all_names() {
  std::vector<std::string> names{"targets"};
  for (const auto& row : peers::replication::target_rows()) names.push_back(row.name);
  for (const std::string& group : trials::groups()) names.push_back(group);
  return names;
}

int run(const options& wanted) {
  if (const std::string missing = peers::own_network::missing(); !missing.empty()) {
    std::fprintf(stderr, "bench_replication: skipped: it needs %s\n", missing.c_str());
    return 0;
  }
  std::ofstream columns_file;
  if (!wanted.columns.empty()) columns_file.open(wanted.columns);
  if (!columns_file) {
    std::fprintf(stderr, "bench_replication: cannot write to %s\n", wanted.columns.c_str());
    return 1;
  }
  const auto interrupt = demo::interrupts();
  const support::scratch_directory scratch;
  const peers::own_network network{scratch.path() + "/network.log"};
  const storage::place at{scratch.path(), interrupt.number(), storage::builds_of(wanted.ours, wanted.other),
                          storage::find_redis(scratch.path() + "/version.log")};
  const auto competitors = storage::busy_threads(wanted.busy);
  const findings found = measure_all(wanted, at);
  if (!wanted.columns.empty()) peers::replication::write_columns(columns_file, found.rows, found.points);
  return storage::print(found.rows, wanted.busy, wanted.format == "json") && found.is_complete ? 0 : 1;
}

}  // namespace

int main(int count, char** words) {
  bool with_peers = false;
  options wanted;
  storage::turn_plan& plan = wanted.measured.plan;
  double seconds = storage::seconds(plan.round);
  CLI::App app{"Compares chains with Valkey or Redis, and with etcd. Needs root.", "bench_replication"};
  app.add_flag("--peers", with_peers, "Measure; without it, the benchmark does nothing");
  app.add_option("--only", wanted.only, "Only these rows and groups")
      ->delimiter(',')
      ->check(CLI::IsMember(all_names()));
  app.add_option("--rounds", plan.rounds, "How often each product is measured")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  app.add_option("--seconds", seconds, "How long each product is measured in a round")
      ->check(CLI::Range(0.1, 60.0))
      ->capture_default_str();
  app.add_option("--objects", wanted.measured.objects, "How many objects `memory` and `restart` have")
      ->check(CLI::Range(10'000, 1'000'000))
      ->capture_default_str();
  app.add_option("--share", wanted.measured.share,
                 "Percent of a processor for each agent in `capacity`, `routing` and `contention`")
      ->check(CLI::Range(5, 100))
      ->capture_default_str();
  app.add_option("--busy", wanted.busy, "How many threads compete for the processors")
      ->check(CLI::Range(0, 1000))
      ->capture_default_str();
  app.add_option("--artillery", wanted.ours, "The artillery command to measure")->check(CLI::ExistingFile);
  app.add_option("--other", wanted.other, "Another artillery command, to compare with in `targets` and `capacity`")
      ->check(CLI::ExistingFile);
  app.add_option("--columns", wanted.columns, "Also the figures, to this file, for bench/peers/replication/plot.gp");
  app.add_option("-o,--format", wanted.format, "How to print")
      ->check(CLI::IsMember({"table", "json"}))
      ->capture_default_str();
  CLI11_PARSE(app, count, words);
  plan.round = std::chrono::round<std::chrono::milliseconds>(std::chrono::duration<double>{seconds});
  if (!with_peers) {
    std::fprintf(stderr, "bench_replication: skipped: it only compares with peers; add --peers\n");
    return 0;
  }
  try {
    return run(wanted);
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "bench_replication: %s\n", failed.what());
    return 1;
  }
}
