// Measures reads and writes at chains of agents in memory, beside Redis, etcd and floors.
//
//   ./dev bench replication --peers [--only GROUP,…] [--rounds N] [-o table|json]

#include <unistd.h>

#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <cstdio>
#include <string>
#include <vector>

#include "own_network.hpp"
#include "scratch.hpp"
#include "trials.hpp"

namespace {

int run(const std::vector<std::string>& groups, std::size_t rounds, bool as_json) {
  if (const std::string missing = peers::own_network::missing(); !missing.empty()) {
    std::fprintf(stderr, "bench_replication: skipped: it needs %s\n", missing.c_str());
    return 0;
  }
  if (::access(REDIS_PROGRAMS "/redis-benchmark", X_OK) != 0) {
    std::fprintf(stderr,
                 "bench_replication: there is no " REDIS_PROGRAMS "; './dev bench replication --peers' makes it\n");
    return 1;
  }
  const auto interrupt = demo::interrupts();
  const demo::scratch_directory scratch;
  const peers::own_network network{scratch.path() + "/network.log"};
  peers::replication::trials trials{{REDIS_PROGRAMS, scratch.path(), interrupt.number()}, rounds};
  for (const std::string& group : groups) {
    trials.run(group);
    std::fprintf(stderr, "%s: done\n", group.c_str());
  }
  return peers::storage::print(trials.results(), as_json) ? 0 : 1;
}

}  // namespace

int main(int count, char** words) {
  bool with_peers = false;
  std::size_t rounds = 5;
  std::vector<std::string> groups = peers::replication::trials::groups();
  std::string format = "table";
  CLI::App app{"Compares a chain in memory with Redis and etcd. Needs root.", "bench_replication"};
  app.add_flag("--peers", with_peers, "Measure; without it, the benchmark does nothing");
  app.add_option("--only", groups, "Only these measures")
      ->delimiter(',')
      ->check(CLI::IsMember(peers::replication::trials::groups()));
  app.add_option("--rounds", rounds, "How often each product is measured")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  app.add_option("-o,--format", format, "How to print")->check(CLI::IsMember({"table", "json"}))->capture_default_str();
  CLI11_PARSE(app, count, words);
  if (!with_peers) {
    std::fprintf(stderr, "bench_replication: skipped: it only compares with peers; add --peers\n");
    return 0;
  }
  try {
    return run(groups, rounds, format == "json");
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "bench_replication: %s\n", failed.what());
    return 1;
  }
}
