// Checks transactions, scans, watches, expiry and commands with replicas in processes of their own.
//   ./dev endurance model failovers [count]   kills and restarts replicas (default: 100 times), and judges the history
//   ./dev endurance model crowd               10,000 watches, 100,000 expiring objects and rude clients at one replica
//   ./dev endurance model crowd --timed       the same as a benchmark, which also fails if a latency misses its target
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <string>
#include <vector>

#include "checks.hpp"
#include "replica_process.hpp"
#include "support/scratch_directory.hpp"

namespace {

int run_check(const std::vector<std::string>& words) {
  const std::size_t failovers = words.size() == 2 ? std::strtoul(words[1].c_str(), nullptr, 10) : 100;
  const bool is_timed = words.size() == 2 && words[1] == "--timed";
  const bool is_crowd = (words.size() == 1 || is_timed) && words[0] == "crowd";
  if (!is_crowd && (words.empty() || words.size() > 2 || words[0] != "failovers" || failovers == 0)) {
    std::fputs("usage: model_endurance failovers [count, default 100] | crowd [--timed]\n", stderr);
    return 2;
  }
  support::scratch_directory scratch;
  try {
    const std::string& at = scratch.path();
    if (is_crowd) return endurance::model::check_crowd(at, is_timed) ? 0 : 1;
    return endurance::model::check_failovers(at, failovers) ? 0 : 1;
  } catch (const std::exception&) {
    scratch.keep();
    std::printf("the files of the replicas are in %s\n", scratch.path().c_str());
    throw;
  }
}

}  // namespace

int main(int argc, char** argv) {
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  try {
    const std::vector<std::string> words{argv + 1, argv + argc};
    if (!words.empty() && words[0] == "replica") return endurance::model::run_replica({words.begin() + 1, words.end()});
    return run_check(words);
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "FAILED: %s\n", failed.what());
    return 1;
  }
}
