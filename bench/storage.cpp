// Measures writes that a chain of three agents acknowledges when they are on all disks, beside what the disk allows.
// Then the time in which a restarted agent loads its data, and the latency of writes while replicas copy their objects
// to their logs. With --peers, also etcd with three members, and Valkey or Redis with two replicas that sync their
// files, too.
// --only growth overwrites a few objects ten million times, and prints the memory and disk use of the agents.
//
//   ./dev bench storage --peers [--only writes,restart,copies,growth] [--rounds N] [--overwrites N] [--busy N]
//                               [--objects N] [--artillery PROGRAM] [--other PROGRAM] [-o table|json]

#include <CLI/CLI.hpp>
#include <cstdio>
#include <string>
#include <vector>

#include "busy_threads.hpp"
#include "disk_trials.hpp"
#include "own_network.hpp"
#include "report.hpp"
#include "run_resources.hpp"
#include "support/scratch_directory.hpp"

namespace {

using namespace peers::storage;

struct settings {
  bool with_peers = false;
  std::vector<std::string> groups{"writes", "restart", "copies"};
  turn_plan plan{.round = std::chrono::seconds{1}};
  std::size_t objects = 1'000'000;  ///< that a restart loads
  std::size_t overwrites = 10'000'000;
  std::size_t busy = 0;  ///< threads that compete for the processors
  std::string ours = built_command();
  std::string other;
};

std::vector<comparison> measure_group(const std::string& group, const settings& wanted, const place& at) {
  const beside others = wanted.with_peers ? beside::peers : beside::floors;
  if (group == "writes") return durable_writes(at, {{1, 1}, {16, 1}, {64, 1}, {1, 64}}, wanted.plan, others);
  if (group == "restart") return restarts(at, wanted.objects, wanted.plan.rounds, others);
  if (group == "copies") return writes_during_copies(at, wanted.plan.rounds);
  return growth(at, wanted.overwrites);
}

int run(const settings& wanted, bool as_json) {
  if (const std::string missing = peers::own_network::missing(); !missing.empty()) {
    std::fprintf(stderr, "bench_storage: skipped: it needs %s\n", missing.c_str());
    return 0;
  }
  const auto interrupt = demo::interrupts();
  const support::scratch_directory scratch;
  const peers::own_network network{scratch.path() + "/network.log"};
  place at{scratch.path(), interrupt.number(), builds_of(wanted.ours, wanted.other)};
  if (wanted.with_peers) at.redis = find_redis(scratch.path() + "/version.log");
  const auto competitors = busy_threads(wanted.busy);
  std::vector<comparison> rows;
  for (const std::string& group : wanted.groups) {
    const std::vector<comparison> found = measure_group(group, wanted, at);
    rows.insert(rows.end(), found.begin(), found.end());
    std::fprintf(stderr, "%s: done\n", group.c_str());
  }
  return print(rows, wanted.busy, as_json) ? 0 : 1;
}

}  // namespace

int main(int count, char** words) {
  settings wanted;
  std::string format = "table";
  CLI::App app{"Measures chains that keep their data on disk. Needs root.", "bench_storage"};
  app.add_flag("--peers", wanted.with_peers, "Also measure etcd, and Valkey or Redis");
  app.add_option("--only", wanted.groups, "Only these measures")
      ->delimiter(',')
      ->check(CLI::IsMember({"writes", "restart", "copies", "growth"}));
  app.add_option("--rounds", wanted.plan.rounds, "How often each product is measured")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  app.add_option("--objects", wanted.objects, "How many objects a restart loads")
      ->check(CLI::Range(1000, 100'000'000))
      ->capture_default_str();
  app.add_option("--overwrites", wanted.overwrites, "How many writes `growth` makes")
      ->check(CLI::Range(10, 1'000'000'000))
      ->capture_default_str();
  app.add_option("--busy", wanted.busy, "How many threads compete for the processors")
      ->check(CLI::Range(0, 1000))
      ->capture_default_str();
  app.add_option("--artillery", wanted.ours, "The artillery command to measure")->check(CLI::ExistingFile);
  app.add_option("--other", wanted.other, "Another artillery command, to compare with")->check(CLI::ExistingFile);
  app.add_option("-o,--format", format, "How to print")->check(CLI::IsMember({"table", "json"}))->capture_default_str();
  CLI11_PARSE(app, count, words);
  try {
    return run(wanted, format == "json");
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "bench_storage: %s\n", failed.what());
    return 1;
  }
}
