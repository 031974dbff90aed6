// Runs agents under load, each in its own network namespace and with its own disk. At random, one or several are
// killed, stopped, slowed, restarted, cut off, lose messages or their power, have slow, full or damaged disks, or fail
// in the middle of a write. No acknowledged write may be lost, and no read may be stale.
// tests/system/endurance/README.md describes it.
//   ./dev chaos [--minutes M] [--seed S] …
#include <poll.h>
#include <sched.h>
#include <sys/mount.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <exception>
#include <fstream>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/entropy.hpp"
#include "command_line.hpp"
#include "exit_code.hpp"
#include "ordeal.hpp"
#include "run_resources.hpp"
#include "summary.hpp"
#include "support/scratch_directory.hpp"
#include "system_failure.hpp"

namespace {

using failover::network;
using failover::stage;
using tool::exit_code;
using tool::failure;

constexpr int skipped = 77;

struct arguments {
  double minutes = 5;
  std::optional<std::uint64_t> seed;
  std::size_t agents = 3;
  std::size_t expect = 3;
  std::size_t chains = 1;
  bool is_durable = true;
  bool is_kept = false;
  std::vector<std::string> mishaps;  // empty: all
  std::string preset = "local";
  std::string program = ARTILLERY_COMMAND;
};

/// Mounts of this process are invisible to others from now on, and disappear with it.
void enter_mount_namespace() {
  if (::unshare(CLONE_NEWNS) != 0 || ::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0)
    demo::throw_system_error("cannot create a mount namespace");
}

/// Returns the fail points of the command, as it lists them. An ordinary build has none, and prints nothing.
std::vector<std::string> fail_points_of(const std::string& program) {
  demo::child listing{{"/usr/bin/env", std::string{chaos::fail_point_variable} + "list", program}, "/dev/null"};
  (void)listing.wait();
  std::vector<std::string> lines;
  while (auto line = listing.take_line()) lines.push_back(std::move(*line));
  return lines;
}

/// Keeps the logs, the events, the disks and the history of the run.
void keep(support::scratch_directory& scratch, demo::agents& crowd,
          const std::vector<std::unique_ptr<chaos::disk>>& disks) {
  scratch.keep();
  const auto names = stage::names(disks.size());
  for (std::size_t i = 0; i < disks.size(); ++i) disks[i]->save(scratch.path() + "/disk-" + names[i]);
  for (const auto& one : crowd.all()) {
    std::ofstream events{scratch.path() + '/' + one->name + ".events"};
    for (const demo::heard& told : one->events)
      events << told.at.time_since_epoch().count() << ' ' << told.event << '\n';
  }
  std::printf("logs, events, disks and history are in %s\n", scratch.path().c_str());
}

chaos::possibilities possibilities_of(const arguments& given) {
  chaos::possibilities possible{{}, given.is_durable, fail_points_of(given.program), given.agents};
  for (const auto& [name, each] : chaos::mishaps()) {
    const bool is_wanted =
        given.mishaps.empty() || std::find(given.mishaps.begin(), given.mishaps.end(), name) != given.mishaps.end();
    if (!is_wanted || (chaos::needs_disks(each) && !given.is_durable)) continue;
    if (each == chaos::mishap::drain && given.chains == 1) continue;
    if (each != chaos::mishap::fail_point || !possible.fail_points.empty()) {
      possible.mishaps.push_back(each);
    } else {
      std::printf("%s was built without fail points\n", given.program.c_str());
    }
  }
  if (possible.mishaps.empty()) throw failure{exit_code::wrong_use, "no mishap is possible"};
  return possible;
}

/// Lets rounds of mishaps happen until the time is over. Returns whether the chain has recovered from each.
bool go_through_all(chaos::ordeal& ordeal, const chaos::possibilities& possible, double minutes,
                    artillery::detail::random random) {
  const artillery::time_point end =
      artillery::clock::now() + std::chrono::milliseconds{static_cast<std::int64_t>(minutes * 60'000)};
  try {
    while (artillery::clock::now() < end) ordeal.go_through(chaos::draw_round(possible, random));
    ordeal.come_to_rest();
    return true;
  } catch (const std::exception& failed) {
    std::printf("\nFAILED: %s\n", failed.what());
    return false;
  }
}

int run(const arguments& given) {
  if (given.agents < given.expect) throw failure{exit_code::wrong_use, "--agents must be at least --expect"};
  if (given.chains > 1 && !given.is_durable) throw failure{exit_code::wrong_use, "--chains needs --durable"};
  if (const std::string missing = network::missing(); !missing.empty()) {
    std::printf("skipped: this machine lacks what network namespaces need: %s\n", missing.c_str());
    return skipped;
  }
  const chaos::possibilities possible = possibilities_of(given);
  const std::uint64_t seed = given.seed.value_or(artillery::detail::entropy() >> 32U);
  std::printf("chaos: --seed %llu draws the same mishaps again\n", static_cast<unsigned long long>(seed));
  std::fflush(stdout);
  const artillery::detail::random random{seed};
  const auto interrupt = demo::interrupts();
  enter_mount_namespace();
  support::scratch_directory scratch;
  const network net{stage::names(given.agents), scratch.path() + "/commands.log"};
  net.enter_as_client();
  std::vector<std::unique_ptr<chaos::disk>> disks;
  std::map<std::string, std::vector<std::string>> environments;
  for (const std::string& name : stage::names(given.agents)) {
    const std::string folder = scratch.path() + '/' + name;  // the directory of the agent
    disks.push_back(std::make_unique<chaos::disk>(folder, folder + ".synced", given.chains == 1 ? 256 : 768));
    environments[name] = disks.back()->environment();
    environments[name].insert(environments[name].begin(), "/usr/bin/env");
    environments[name].emplace_back(chaos::fail_point_variable);
  }
  demo::agents crowd{given.program, scratch.path(), interrupt.number()};
  try {
    const auto prefix_of = [&](const auto& name) { return environments[name]; };
    stage where{net,
                crowd,
                interrupt.number(),
                {given.preset, seed, prefix_of, given.agents, given.expect, !given.is_durable, given.chains}};
    chaos::ordeal ordeal{where, net, crowd, disks, given.program, random.fork("disks")};
    const std::size_t views = where.chain().views();
    const bool has_recovered = go_through_all(ordeal, possible, given.minutes, random.fork("mishaps"));
    where.pause({});  // throws after an interrupt
    const failover::outcome seen = where.finish();
    const failover::verdict found = given.chains == 1 ? judge(seen, scratch.path() + "/history.jsonl")
                                                      : judge_each_chain(seen, given.chains, scratch.path());
    print(found);
    const bool is_right = has_recovered && found.is_sound();
    if (!is_right) std::printf("%s", crowd.remarks().c_str());
    if (!is_right || given.is_kept) keep(scratch, crowd, disks);
    chaos::tally counted = ordeal.counted();
    counted.view_changes = where.chain().views() - views;
    std::printf("%s\n", summary(found, counted).c_str());
    return is_right ? 0 : 1;
  } catch (const std::exception&) {
    pollfd watched{interrupt.number(), POLLIN, 0};
    if (::poll(&watched, 1, 0) == 0) {
      std::printf("%s", crowd.remarks().c_str());
      keep(scratch, crowd, disks);
    }
    throw;
  }
}

}  // namespace

int main(int count, char** words) {
  arguments given;
  CLI::App app{"Runs agents under load, lets mishaps happen to them at random, and checks all reads and writes.",
               "chaos"};
  app.add_option("--minutes", given.minutes, "Begin no more mishaps after this time")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  app.add_option("--seed", given.seed, "Seed for the mishaps; by default a new one");
  app.add_option("--agents", given.agents, "Number of agents; those beyond --expect are spares")
      ->check(CLI::Range(3, 7))
      ->capture_default_str();
  app.add_option("--expect", given.expect, "Length of the chain, or of the root of many")
      ->check(CLI::Range(3, 7))
      ->capture_default_str();
  app.add_option("--chains", given.chains, "Number of chains; with more than one, all agents hold replicas")
      ->check(CLI::Range(1, 16))
      ->capture_default_str();
  app.add_option("--mishaps", given.mishaps, "Only these, separated by commas")
      ->delimiter(',')
      ->check(CLI::IsMember(chaos::mishaps()));
  app.add_flag("--durable,!--in-memory", given.is_durable,
               "The agents keep their data on disk, so all of them may end at once");
  app.add_flag("--keep", given.is_kept, "Keep the logs, events, disks and history also if nothing is wrong");
  app.add_option("--preset", given.preset, "Timing preset of the agents")
      ->check(CLI::IsMember({"local", "lan"}))
      ->capture_default_str();
  app.add_option("--artillery", given.program, "Path of the artillery command")->check(CLI::ExistingFile)->take_last();
  return failover::run_program(app, count, words, [&given] { return run(given); });
}
