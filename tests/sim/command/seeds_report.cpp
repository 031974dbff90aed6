#include "seeds_report.hpp"

#include <nlohmann/json.hpp>
#include <ostream>

#include "commands.hpp"
#include "output/table.hpp"
#include "run_words.hpp"

namespace simulator {

namespace sim = artillery::sim;
using json = nlohmann::ordered_json;

namespace {

/// Number of failed seeds that are printed.
constexpr std::size_t failures_shown_max = 10;

json number(const figure& one) {
  if (one.decimals == 0) return static_cast<std::uint64_t>(one.value);
  return json::parse(one.text());  // with as many digits as in the table
}

}  // namespace

std::string seeds_report::replay(std::uint64_t seed) const {
  return replay_command(given_.room, seed, given_.fixed, given_.mutant);
}

void seeds_report::draws(const room& of, std::uint64_t seed) const {
  if (given_.format != output_format::table || !of.describe) return;
  tool::output::listing list;
  for (const auto& [name, value] : of.describe(seed, given_.fixed)) list.add("  " + name, value);
  where_.out << "random choices of seed " << seed << " (hash "
             << hash_text(hash_of_draws(of, seed, given_.fixed).value_or(0)) << "):\n"
             << list.text() << std::flush;
}

void seeds_report::seed(std::uint64_t seed, const sim::run_result& result) const {
  if (given_.format == output_format::jsonl) {
    json line{{"sim", given_.room},
              {"seed", seed},
              {"trace", hash_text(result.trace_hash)},
              {"violations", result.violations}};
    for (const auto& [name, value] : result.counters) line["counters"][as_word(name)] = value;
    for (const sim::expected_violation& each : result.expected) line["expected"][each.fault] = each.text;
    for (const auto& [name, is_reached] : result.limits) {
      if (is_reached) line["limits_reached"].push_back(name);
    }
    if (!result.violations.empty()) line["replay"] = replay(seed);
    where_.out << line.dump() << "\n" << std::flush;
    return;
  }
  if (given_.format != output_format::table) return;
  if (given_.hashes) where_.out << "seed " << seed << " trace " << hash_text(result.trace_hash) << "\n";
  if (given_.named.size() == 1) {
    where_.out << "seed " << seed << ": " << (result.violations.empty() ? "passed" : "failed") << ", trace "
               << hash_text(result.trace_hash) << ", " << result.choices << " choices that --without can leave out\n";
    for (const sim::expected_violation& each : result.expected) {
      where_.out << "  expected failure " << each.fault << ": " << each.text
                 << "\n  shrink: " << shrink_command(given_.room, seed, given_.fixed, given_.mutant, each.fault)
                 << "\n";
    }
  }
}

void seeds_report::end(const room& of, const totals& sum, const std::vector<shortfall>& missing) const {
  switch (given_.format) {
    case output_format::table: return as_text(of, sum, missing);
    case output_format::json: return as_json(of, sum, missing);
    case output_format::jsonl:
      for (const shortfall& one : missing)
        where_.err << "sim " << of.name << ": too little work: " << one.text() << "\n";
      return;
  }
}

void seeds_report::failures_as_text(const totals& sum) const {
  std::size_t shown = 0;
  for (const auto& [seed, lines] : sum.violations()) {
    if (++shown > failures_shown_max) {
      where_.out << "and " << sum.violations().size() - failures_shown_max << " more seeds\n";
      return;
    }
    where_.out << "seed " << seed << ":\n";
    for (const std::string& line : lines) where_.out << "  " << line << "\n";
    where_.out << "  replay: " << replay(seed) << "\n";
    where_.out << "  shrink: " << shrink_command(given_.room, seed, given_.fixed, given_.mutant) << "\n";
  }
}

void seeds_report::coverage_as_text(const totals& sum) const {
  if (sum.seeds() < 2) return;
  for (const auto& [name, seeds] : sum.expected())
    where_.out << "expected failure " << name << ": " << seeds.size() << " of " << sum.seeds() << " seeds, first "
               << *seeds.begin() << "\n";
  std::string unreached;
  for (const auto& [name, seeds] : sum.limits()) {
    if (seeds == 0) unreached += ' ' + name;
  }
  if (!sum.limits().empty())
    where_.out << "limits that no seed has reached:" << (unreached.empty() ? " none" : unreached) << "\n";
}

void seeds_report::as_text(const room& of, const totals& sum, const std::vector<shortfall>& missing) const {
  failures_as_text(sum);
  coverage_as_text(sum);
  for (const shortfall& one : missing) where_.out << "too little work: " << one.text() << "\n";
  where_.out << "sim " << of.name << ":";
  for (const figure& one : sum.figures(of)) where_.out << ' ' << one.name << '=' << one.text();
  where_.out << "\n";
}

void seeds_report::as_json(const room& of, const totals& sum, const std::vector<shortfall>& missing) const {
  json all{{"sim", of.name}};
  for (const figure& one : sum.figures(of)) all[one.name] = number(one);
  all["failures"] = json::array();
  for (const auto& [seed, lines] : sum.violations()) {
    all["failures"].push_back({{"seed", seed}, {"violations", lines}, {"replay", replay(seed)}});
  }
  for (const auto& [name, seeds] : sum.expected())
    all["expected"][name] = {{"seeds", seeds.size()}, {"first", *seeds.begin()}};
  for (const auto& [name, seeds] : sum.limits()) all["seeds_at_limit"][name] = seeds;
  all["less_than_stated"] = json::array();
  for (const shortfall& one : missing) {
    all["less_than_stated"].push_back({{"figure", one.name}, {"reached", one.reached}, {"stated", one.stated}});
  }
  where_.out << all.dump(2) << "\n";
}

}  // namespace simulator
