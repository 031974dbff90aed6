// Measures the maps that members share, and the owners of keys. With processes, and with --peers beside memberlist: how
// soon a change is at all members, idle traffic, and how soon a newcomer has everything. Also probes during large
// writes, and the cost of a change in simulated clusters.
//
//   ./dev bench shared_state [--peers] [--only processes,probes,simulated,owners] [--nodes 32] [--changes 64]
//                            [--simulated 10,100,1000] [--writers 100] [--keys 1000000]

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <stdexcept>
#include <string>
#include <vector>

#include "library.hpp"
#include "measure_and_print.hpp"
#include "own_network.hpp"
#include "package_version.hpp"
#include "run_resources.hpp"
#include "state_trials.hpp"
#include "support/scratch_directory.hpp"

namespace {

struct state_options {
  std::vector<std::string> only{"processes", "probes", "simulated", "owners"};
  peers::process_plan processes;
  std::vector<std::size_t> simulated{10, 100, 1'000};
  std::size_t writers = 100;
  std::size_t keys = 1'000'000;
};

void measure_groups(const state_options& wanted, results::run& run) {
  const auto begins = [&](const char* group, const std::string& missing = {}) {
    if (std::ranges::count(wanted.only, group) == 0) return false;
    if (!missing.empty()) throw std::runtime_error{std::string{"the group '"} + group + "' needs " + missing};
    std::fprintf(stderr, "%s: running\n", group);
    return true;
  };
  const std::string memberlist = peers::program_of(peers::library::memberlist);
  if (wanted.processes.with_memberlist && ::access(memberlist.c_str(), X_OK) != 0) {
    throw std::runtime_error{memberlist +
                             " was not built; Debian: apt-get install golang-go "
                             "golang-github-hashicorp-memberlist-dev, and configure again"};
  }
  if (begins("owners")) peers::measure_owners(wanted.keys, run);
  if (begins("simulated")) peers::measure_simulated(wanted.simulated, wanted.writers, run);
  const auto interrupt = demo::interrupts();  // only now, since the groups above do not watch it
  const support::scratch_directory scratch;
  const peers::process_site site{scratch.path(), interrupt.number()};
  if (begins("processes", peers::own_network::missing())) peers::measure_processes(wanted.processes, site, run);
  if (begins("probes", peers::own_network::missing())) peers::measure_probes(site, run);
  peers::record_package_version(run, "memberlist", "golang-github-hashicorp-memberlist-dev");
}

}  // namespace

int main(int count, char** words) {
  state_options wanted;
  CLI::App app{"Measures shared state and the owners of keys. Processes need root.", "bench_shared_state"};
  app.option_defaults()->always_capture_default();
  app.add_flag("--peers", wanted.processes.with_memberlist, "Also measure memberlist");
  app.add_option("--only", wanted.only, "Only these groups")->delimiter(',')->check(CLI::IsMember(wanted.only));
  app.add_option("--nodes", wanted.processes.members, "Number of processes in a cluster")->check(CLI::Range(4, 32));
  app.add_option("--changes", wanted.processes.changes, "Number of changes among them")->check(CLI::Range(1, 10'000));
  app.add_option("--simulated", wanted.simulated, "Sizes of the simulated clusters")
      ->delimiter(',')
      ->check(CLI::Range(4, 5'000));
  app.add_option("--writers", wanted.writers, "Most simulated members with a map")->check(CLI::Range(1, 5'000));
  app.add_option("--keys", wanted.keys, "Number of keys that get an owner")->check(CLI::Range(1'000, 100'000'000));
  try {
    app.parse(count, words);
  } catch (const CLI::ParseError& wrong) {
    return app.exit(wrong) == 0 ? 0 : 2;
  }
  auto run = results::start_run("shared_state", {{"changes", std::to_string(wanted.processes.changes)},
                                                 {"simulated writers", std::to_string(wanted.writers)},
                                                 {"keys", std::to_string(wanted.keys)}});
  return bench::measure_and_print(run, [&] { measure_groups(wanted, run); });
}
