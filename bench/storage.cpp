// Measures writes that a chain of three agents acknowledges when they are on all disks, beside what the disk allows.
// Then the time in which a restarted agent loads its data, and the latency of writes while replicas copy their objects
// to their logs. With --peers, also etcd with three members, and Redis with two replicas that sync their files, too.
// --only growth overwrites a few objects ten million times, and prints the memory and disk use of the agents.
//
//   ./dev bench storage --peers [--only writes,restart,copies,growth] [--rounds N] [--overwrites N] [--busy N]
//                               [-o table|json]

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cstdio>
#include <string>

#include "busy_threads.hpp"
#include "own_network.hpp"
#include "report.hpp"
#include "run_resources.hpp"
#include "support/scratch_directory.hpp"
#include "trials.hpp"

namespace {

using namespace peers::storage;

int run(const settings& wanted, bool as_json) {
  if (const std::string missing = peers::own_network::missing(); !missing.empty()) {
    std::fprintf(stderr, "bench_storage: skipped: it needs %s\n", missing.c_str());
    return 0;
  }
  if (wanted.with_peers && ::access(STORAGE_PEERS "/etcd", X_OK) != 0) {
    std::fprintf(stderr, "bench_storage: there is no " STORAGE_PEERS "; './dev bench storage --peers' makes it\n");
    return 1;
  }
  const auto interrupt = demo::interrupts();
  const support::scratch_directory scratch;
  const peers::own_network network{scratch.path() + "/network.log"};
  trials trials{wanted, {STORAGE_PEERS, scratch.path(), interrupt.number()}};
  const auto competitors = busy_threads(wanted.busy);
  trials.run();
  return print(trials.results(), wanted.busy, as_json) ? 0 : 1;
}

}  // namespace

int main(int count, char** words) {
  settings wanted;
  std::string format = "table";
  CLI::App app{"Measures chains that keep their data on disk. Needs root.", "bench_storage"};
  app.add_flag("--peers", wanted.with_peers, "Also measure etcd and Redis");
  app.add_option("--only", wanted.only, "Only these measures")->delimiter(',')->check(CLI::IsMember(trials::groups()));
  app.add_option("--rounds", wanted.rounds, "How often writes are measured")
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
  app.add_option("-o,--format", format, "How to print")->check(CLI::IsMember({"table", "json"}))->capture_default_str();
  CLI11_PARSE(app, count, words);
  try {
    return run(wanted, format == "json");
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "bench_storage: %s\n", failed.what());
    return 1;
  }
}
