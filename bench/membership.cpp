// Measures artillery nodes and, with --peers, nodes of memberlist and Serf, all as processes on this machine: how soon
// nodes know each other, what they cost when idle, how fast events, failures and leaves are reported, and whether there
// are false reports. The peers run with their defaults, and also with a gossip interval of 20 ms.
//
//   ./dev bench membership --peers [--nodes 8,32,64] [--only views,idle,…] [--busy 4]
//                          [--rounds 5] [--events 200] [--kills 20] [--seconds 60]

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "library.hpp"
#include "measure_and_print.hpp"
#include "own_network.hpp"
#include "package_version.hpp"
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

void measure_all(results::run& run, const peers::settings& wanted, std::size_t busy) {
  if (const std::string missing = peers::own_network::missing(); !missing.empty())
    throw std::runtime_error{"network namespaces need " + missing};
  for (const peers::library of : wanted.libraries) {
    if (::access(peers::program_of(of).c_str(), X_OK) == 0) continue;
    throw std::runtime_error{
        peers::program_of(of) +
        " was not built; Debian: apt-get install golang-go "
        "golang-github-hashicorp-memberlist-dev golang-github-hashicorp-serf-dev, and configure again"};
  }
  const auto interrupt = demo::interrupts();
  const support::scratch_directory scratch;
  const auto competitors = busy_threads(busy);  // after interrupts(), so that they inherit the signal mask
  peers::trials trials{wanted, scratch.path(), interrupt.number()};
  trials.run();
  run.rows = peers::rows_of(trials.samples());
  peers::record_package_version(run, "memberlist", "golang-github-hashicorp-memberlist-dev");
  peers::record_package_version(run, "Serf", "golang-github-hashicorp-serf-dev");
}

}  // namespace

int main(int count, char** words) {
  peers::settings wanted;
  bool with_peers = false;
  std::size_t busy = 0;
  int quiet = static_cast<int>(wanted.quiet.count());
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
  try {
    app.parse(count, words);
  } catch (const CLI::ParseError& wrong) {
    return app.exit(wrong) == 0 ? 0 : 2;
  }
  wanted.quiet = std::chrono::seconds{quiet};
  wanted.libraries = {peers::library::ours};
  if (with_peers) wanted.libraries.assign(peers::all_libraries.begin(), peers::all_libraries.end());
  auto run = results::start_run("membership", {{"events", std::to_string(wanted.events)},
                                               {"event_bytes", "64"},
                                               {"kills", std::to_string(wanted.kills)},
                                               {"idle_seconds", std::to_string(quiet)},
                                               {"file_system", "not used"}});
  if (busy != 0) run.context.settings["busy_threads"] = std::to_string(busy);
  return bench::measure_and_print(run, [&] { measure_all(run, wanted, busy); });
}
