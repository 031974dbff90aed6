#include <algorithm>
#include <chrono>
#include <map>
#include <ostream>

#include "commands.hpp"
#include "interruption.hpp"
#include "run_words.hpp"
#include "sim/runner/shrink.hpp"
#include "sim/runner/violations.hpp"
#include "totals.hpp"

namespace simulator {

namespace sim = artillery::sim;

namespace {

run_size size_of(const sim::run_result& result) {
  run_size size{0, result.choices};
  for (const auto& [name, value] : result.counters) {
    if (name == "events") size.events = value;
  }
  return size;
}

/// The violations of a run, or the lines of one expected failure.
std::vector<std::string> failures_of(const sim::run_result& result, const std::string& expected) {
  if (expected.empty()) return result.violations;
  std::vector<std::string> lines;
  for (const sim::expected_violation& each : result.expected) {
    if (each.fault == expected) lines.push_back(each.text);
  }
  return lines;
}

/// Returns the first failure about `invariant`.
std::optional<std::string> failure_about(const std::vector<std::string>& failures, const std::string& invariant) {
  const auto found = std::ranges::find(failures, invariant, invariant_of);
  return found == failures.end() ? std::nullopt : std::optional{*found};
}

}  // namespace

int run(const shrink_arguments& given, const std::vector<room>& rooms, const console& where) {
  const room& of = *find_room(rooms, given.room);
  plant(of, given.mutant);
  const auto start = std::chrono::steady_clock::now();
  const interruption ctrl_c;
  const auto is_over = [&] { return ctrl_c.has_come() || std::chrono::steady_clock::now() - start >= given.within; };
  const sim::run_result first = run_guarded(of, given.seed, given.fixed);
  const std::vector<std::string> failures = failures_of(first, given.expected);
  if (failures.empty()) {
    where.err << "sim: nothing to shrink, this run does not fail: "
              << replay_command(of.name, given.seed, given.fixed, given.mutant) << "\n";
    for (const sim::expected_violation& each : first.expected)
      where.err << "sim: to shrink its expected failure, add --expected " << each.fault << "\n";
    return unsound;
  }
  const std::string invariant = invariant_of(failures.front());
  std::string violation = failures.front();
  const run_size size = size_of(first);
  where.out << "seed " << given.seed << ": " << violation << "\n" << std::flush;

  std::uint64_t tried = 0;
  std::map<std::uint64_t, std::optional<run_size>> outcomes;
  progress shown{where, "sim shrink " + of.name};
  shrinker smaller{given.fixed, size,
                   [&](const sim::run_options& candidate) -> std::optional<run_size> {
                     shown.show(++tried, 0, " attempts," + words_of(candidate).substr(0, 80));
                     const std::uint64_t key =
                         of.describes_all ? hash_of_draws(of, given.seed, candidate).value_or(0) : tried;
                     if (!outcomes.contains(key)) {
                       const sim::run_result result = run_guarded(of, given.seed, candidate);
                       const bool fails = failure_about(failures_of(result, given.expected), invariant).has_value();
                       outcomes[key] = fails ? std::optional{size_of(result)} : std::nullopt;
                     }
                     return outcomes[key];
                   },
                   is_over};
  smaller.shrink();

  const sim::run_result last = run_guarded(of, given.seed, smaller.smallest());
  violation = failure_about(failures_of(last, given.expected), invariant).value_or(violation);
  where.out << "sim shrink " << of.name << ": attempts=" << smaller.attempts() << " events=" << size.events << " -> "
            << smaller.size().events << " choices=" << size.choices << " -> "
            << smaller.size().choices - smaller.smallest().without.size()
            << (is_over() ? " (stopped early; --within sets a longer time limit)" : "") << "\n"
            << "  violation: " << violation << "\n"
            << "  replay: " << replay_command(of.name, given.seed, smaller.smallest(), given.mutant) << "\n"
            << std::flush;
  return where.out ? sound : unsound;
}

}  // namespace simulator
