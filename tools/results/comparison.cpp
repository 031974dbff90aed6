#include "results/comparison.hpp"

#include <algorithm>
#include <limits>
#include <set>
#include <stdexcept>
#include <tuple>

#include "results/quantity.hpp"

namespace results {
namespace {

constexpr const char* remedy = ". Unless that is what you compare, repeat one of the runs.";

/// Takes the mean of two middle values. Either one alone would favour a system.
std::optional<double> middle_of(const std::vector<double>& sorted) {
  if (sorted.empty()) return std::nullopt;
  return (sorted[(sorted.size() - 1) / 2] + sorted[sorted.size() / 2]) / 2;
}

double quotient(double of, double to) {
  if (to > 0) return of / to;
  return of <= 0 ? 1 : std::numeric_limits<double>::infinity();
}

const std::string& percentile_unit_of(const row& figure) {
  return figure.percentile_unit.empty() ? figure.unit : figure.percentile_unit;
}

named_texts build_and_machine(const result_file& file) {
  const run_context& context = file.content.context;
  return {{"machine", context.machine},
          {"commit", context.commit},
          {"compiler", context.compiler},
          {"optimization", context.optimization}};
}

named_texts settings_of(const series& one) {
  named_texts all = one.facts().settings;
  all.insert(one.file->content.context.settings.begin(), one.file->content.context.settings.end());
  return all;
}

named_texts claims_of(const series& one) {
  return {{"version", one.facts().version}, {"guarantees", one.facts().guarantees}};
}

/// What must be equal for the rounds of a series.
auto conditions_of(const series& one) {
  return std::tuple{claims_of(one), settings_of(one), build_and_machine(*one.file)};
}

bool is_same_run(const series& one, const series& other, bool merges_files) {
  return (one.file == other.file || merges_files) && conditions_of(one) == conditions_of(other);
}

/// Lists the entries that differ: "clients (16 and 64)".
std::string differences(named_texts one, named_texts other) {
  for (const auto& entry : other) one.try_emplace(entry.first);
  const auto shown = [](const std::string& value) { return value.empty() ? "unknown" : value; };
  std::string text;
  for (const auto& [name, value] : one) {
    if (value != other[name])
      text += (text.empty() ? "" : ", ") + name + " (" + shown(value) + " and " + shown(other[name]) + ')';
  }
  return text;
}

void add_round(comparison& to, const series& round, bool merges_files) {
  for (series& known : to.systems) {
    if (known.label != round.label || !is_same_run(known, round, merges_files)) continue;
    known.rounds.push_back(&round.facts());
    return;
  }
  if (to.systems.size() == systems_max)
    throw std::runtime_error{"'" + to.title() + "' has more than " + std::to_string(systems_max) +
                             " systems or runs: compare fewer at a time"};
  const auto rank = [](const series& one) { return std::pair{!one.is_ours(), one.facts().is_floor}; };
  const auto later = [&](const series& one) { return rank(one) > rank(round); };
  to.systems.insert(std::find_if(to.systems.begin(), to.systems.end(), later), round);
}

/// Adds the file to the label of each system that a measure has from several files. It does so in the whole group, so
/// that a label means the same at all points of a curve.
void label_by_file(group& table, bool merges_files, std::set<std::string>& warnings) {
  std::map<std::pair<std::string, std::string>, const series*> firsts;
  std::set<std::string> ambiguous;
  for (const comparison& measure : table.measures) {
    for (const series& one : measure.systems) {
      const series& first = *firsts.try_emplace({one.facts().measure, one.label}, &one).first->second;
      if (first.file == one.file || is_same_run(first, one, merges_files)) continue;
      ambiguous.insert(one.label);
      if (const std::string unlike = differences(claims_of(first), claims_of(one)); !unlike.empty())
        warnings.insert(first.file->name + " and " + one.file->name + " differ in " + unlike + remedy);
    }
  }
  std::map<std::string, std::vector<const series*>> runs;
  for (comparison& measure : table.measures) {
    for (series& one : measure.systems) {
      if (!ambiguous.contains(one.label)) continue;
      // Merged files all take the name of the first.
      std::vector<const series*>& known = runs[one.label];
      auto first = std::ranges::find_if(known, [&](const series* run) { return is_same_run(*run, one, merges_files); });
      if (first == known.end()) first = known.insert(first, &one);
      one.label += " (" + (*first)->file->name + ')';
    }
  }
}

/// Warns of series that cannot be compared as they are, and numbers those that still have the same label.
void mark_unlike(group& table, std::set<std::string>& warnings) {
  std::map<std::string, const series*> firsts;
  for (comparison& measure : table.measures) {
    const series& first = *firsts.try_emplace(measure.facts().measure, measure.systems.data()).first->second;
    if (first.facts().unit != measure.facts().unit || first.facts().better != measure.facts().better)
      warnings.insert(table.name + ": '" + first.facts().measure + "' has several units or directions, shown apart.");
    std::map<std::string, int> counts;
    for (series& one : measure.systems) {
      if (const int count = ++counts[one.label]; count > 1) {
        warnings.insert(table.name + ": runs of " + one.label + " under different conditions are shown apart.");
        one.label += " #" + std::to_string(count);
      }
      if (const std::string unlike = differences(settings_of(first), settings_of(one)); !unlike.empty())
        warnings.insert(table.name + ": " + first.label + " and " + one.label + " differ in " + unlike + remedy);
    }
  }
}

/// Warns of each run that began while an earlier one still measured.
void warn_of_overlaps(const std::vector<result_file>& files, std::vector<std::string>& warnings) {
  std::multimap<double, std::pair<double, std::string>> by_start;
  for (const result_file& file : files) {
    if (const auto span = file.content.context.measured)
      by_start.emplace(span->from, std::pair{span->until, file.name});
  }
  const std::pair<double, std::string>* latest = nullptr;
  for (const auto& [from, run] : by_start) {
    if (latest != nullptr && from < latest->first)
      warnings.push_back(latest->second + " and " + run.second +
                         " overlap in time. If they shared servers or CPUs, each shows only a part of the throughput, "
                         "and no report adds them up: repeat them one at a time, with --threads for more load.");
    if (latest == nullptr || run.first > latest->first) latest = &run;
  }
}

std::vector<std::string> warnings_about(const std::vector<result_file>& files) {
  std::vector<std::string> found;
  for (const result_file& file : files) {
    if (!file.content.context.error.empty())
      found.push_back(file.name + " is incomplete: " + file.content.context.error);
    if (file.content.context.optimization == "-O0")
      found.push_back(file.name + " comes from a build without optimization: measure a Release build.");
    if (has_no_disk(file.content.context))
      found.push_back(file.name + " kept its files in memory, so no write was durable: measure on a disk.");
    if (const auto unlike = differences(build_and_machine(files.front()), build_and_machine(file)); !unlike.empty())
      found.push_back(files.front().name + " and " + file.name + " differ in " + unlike + remedy);
  }
  warn_of_overlaps(files, found);
  return found;
}

}  // namespace

std::vector<double> series::values() const {
  std::vector<double> found;
  for (const row* round : rounds) {
    if (round->error.empty()) found.push_back(round->value);
  }
  std::sort(found.begin(), found.end());
  return found;
}

std::optional<double> series::median() const {
  return middle_of(values());
}

std::map<double, double> series::percentiles() const {
  std::map<double, std::vector<double>> samples;
  for (const row* round : rounds) {
    if (!round->error.empty()) continue;
    const double factor = nanoseconds_in(percentile_unit_of(*round)).value_or(1);
    for (const auto& [percent, sample] : round->percentiles) samples[percent].push_back(sample * factor);
  }
  std::map<double, double> found;
  for (auto& [percent, all] : samples) {
    std::sort(all.begin(), all.end());
    found[percent] = percent == 0 ? all.front() : percent == 100 ? all.back() : *middle_of(all);
  }
  return found;
}

std::string series::percentile_unit() const {
  for (const row* round : rounds) {
    const std::string& unit = percentile_unit_of(*round);
    if (!round->percentiles.empty()) return nanoseconds_in(unit) ? "ns" : unit;
  }
  return {};
}

std::string comparison::title() const {
  const std::optional<double> rate = facts().offered_rate;
  return facts().measure + (rate ? ", " + number_text(*rate) + " offered" : "");
}

compared_files compare(const std::vector<result_file>& files, bool merges_files) {
  compared_files made{{}, warnings_about(files)};
  std::map<std::string, std::size_t> groups;
  std::map<std::tuple<std::size_t, std::string, std::string, direction, double>, std::size_t> places;
  for (const result_file& file : files) {
    for (const row& figure : file.content.rows) {
      const std::size_t table = groups.try_emplace(figure.group, groups.size()).first->second;
      if (table == made.groups.size()) made.groups.push_back({figure.group});
      std::vector<comparison>& measures = made.groups[table].measures;
      const std::tuple key{table, figure.measure, figure.unit, figure.better, figure.offered_rate.value_or(-1)};
      const std::size_t place = places.try_emplace(key, measures.size()).first->second;
      if (place == measures.size()) measures.emplace_back();
      add_round(measures[place], {figure.system, &file, {&figure}}, merges_files);
    }
  }
  std::set<std::string> warnings;
  for (group& table : made.groups) {
    label_by_file(table, merges_files, warnings);
    mark_unlike(table, warnings);
  }
  made.warnings.insert(made.warnings.end(), warnings.begin(), warnings.end());
  return made;
}

std::optional<double> ratio(const series& of, const series& to) {
  const std::optional<double> ours = of.median();
  const std::optional<double> theirs = to.median();
  if (!ours || !theirs) return std::nullopt;
  return quotient(as_printed(*ours, of.facts().unit), as_printed(*theirs, to.facts().unit));
}

std::optional<ratio_range> range_of_ratios(const series& of, const series& to) {
  const std::vector<double> ours = of.values();
  const std::vector<double> theirs = to.values();
  if (ours.empty() || theirs.empty()) return std::nullopt;
  const std::size_t count = of.rounds.size();
  const bool are_paired =
      of.file == to.file && to.rounds.size() == count && ours.size() == count && theirs.size() == count;
  if (!are_paired) return ratio_range{quotient(ours.front(), theirs.back()), quotient(ours.back(), theirs.front())};
  std::vector<double> each(count);
  for (std::size_t i = 0; i < count; ++i) each[i] = quotient(of.rounds[i]->value, to.rounds[i]->value);
  return ratio_range{std::ranges::min(each), std::ranges::max(each)};
}

bool has_no_disk(const run_context& context) {
  const auto found = context.settings.find("file_system");
  return found != context.settings.end() && (found->second == "tmpfs" || found->second == "ramfs");
}

}  // namespace results
