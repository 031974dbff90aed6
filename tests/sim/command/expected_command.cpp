#include <algorithm>
#include <ostream>

#include "commands.hpp"
#include "seed_runs.hpp"

namespace simulator {

namespace sim = artillery::sim;

namespace {

/// Returns whether the seed shows its failure, and nothing that is not expected.
bool check_seed(const room& of, const expected_failure& listed, const sim::run_result& result, std::ostream& out) {
  const bool shows = std::ranges::count(result.expected, listed.name, &sim::expected_violation::fault) != 0;
  out << listed.name << ": " << listed.cause << "\n  " << replay_command(of.name, listed.seed, {}, {}) << "\n";
  if (!shows) {
    out << "  FAILED: this seed no longer shows it. If the fault is fixed, delete its entry. Otherwise take a seed from"
           " the output of ./dev sim "
        << of.name << " --seeds 2000\n";
  }
  for (const std::string& each : result.violations) out << "  FAILED: " << each << "\n";
  return shows && result.violations.empty();
}

}  // namespace

int run(const expected_arguments& given, const std::vector<room>& rooms, const console& where) {
  std::uint64_t listed = 0;
  std::uint64_t failed = 0;
  for (const room& one : rooms) {
    std::vector<std::uint64_t> seeds;
    seeds.reserve(one.expected.size());
    for (const expected_failure& each : one.expected) seeds.push_back(each.seed);
    auto next = one.expected.begin();
    run_seeds({one, seed_list{seeds}, {}, given.jobs, {}}, [&](std::uint64_t /*seed*/, const sim::run_result& result) {
      ++listed;
      if (!check_seed(one, *next++, result, where.out)) ++failed;
    });
  }
  where.out << "sim expected: listed=" << listed << " failed=" << failed << "\n" << std::flush;
  return failed == 0 && where.out ? sound : unsound;
}

}  // namespace simulator
