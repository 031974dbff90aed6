#include "results/report/reader.hpp"

#include <array>
#include <cmath>
#include <cstdlib>
#include <nlohmann/json.hpp>
#include <set>
#include <stdexcept>

#include "admin/text/printable.hpp"

namespace results {
namespace {

using artillery::admin::printable;
using nlohmann::json;

constexpr double number_max = 1e18;

[[noreturn]] void refuse_field(const std::string& key, const std::string& expected) {
  throw std::runtime_error{"'" + printable(key, 60) + "' must be " + expected};
}

/// Returns null if the field is missing or null.
const json* field(const json& object, const std::string& key, bool (json::*has_type)() const, const char* type) {
  const auto found = object.find(key);
  if (found == object.end() || found->is_null()) return nullptr;
  if (!((*found).*has_type)()) refuse_field(key, type);
  return &*found;
}

std::string text_at(const json& object, const std::string& key) {
  const json* found = field(object, key, &json::is_string, "a string");
  return found ? printable(found->get<std::string>()) : "";
}

std::string name_at(const json& object, const std::string& key) {
  std::string name = text_at(object, key);
  if (name.empty()) refuse_field(key, "a string that is not empty");
  return name;
}

std::optional<double> number_at(const json& object, const std::string& key, double least = -number_max) {
  const json* found = field(object, key, &json::is_number, "a number");
  if (!found) return std::nullopt;
  const auto value = found->get<double>();
  if (value < least || value > number_max) refuse_field(key, least < 0 ? "from -1e18 to 1e18" : "from 0 to 1e18");
  return value;
}

double required_number_at(const json& object, const std::string& key) {
  const std::optional<double> value = number_at(object, key);
  if (!value) refuse_field(key, "a number");
  return *value;
}

std::optional<bool> flag_at(const json& object, const std::string& key) {
  const json* found = field(object, key, &json::is_boolean, "true or false");
  return found ? std::optional{found->get<bool>()} : std::nullopt;
}

named_texts settings_at(const json& object) {
  named_texts found;
  const json* settings = field(object, "settings", &json::is_object, "an object");
  if (!settings) return found;
  for (const auto& entry : settings->items()) {
    std::string& text = found[printable(entry.key())];
    for (const json& part : entry.value()) {  // visits a single value once
      if (entry.value().is_object() || part.is_structured())
        refuse_field(entry.key(), "a string, a number, a boolean, or an array of these");
      text += (text.empty() ? "" : ",") + printable(part.is_string() ? part.get<std::string>() : part.dump());
    }
  }
  return found;
}

std::map<double, double> percentiles_at(const json& object) {
  std::map<double, double> found;
  const json* percentiles = field(object, "percentiles", &json::is_object, "an object");
  if (!percentiles) return found;
  if (percentiles->size() > 32) refuse_field("percentiles", "an object with at most 32 entries");
  for (const auto& entry : percentiles->items()) {
    char* end = nullptr;
    const double percent = std::strtod(entry.key().c_str(), &end);
    if (entry.key().empty() || *end != '\0' || !(percent >= 0 && percent <= 100))
      refuse_field(entry.key(), "a percentile from 0 to 100");
    found[percent] = required_number_at(*percentiles, entry.key());
  }
  return found;
}

std::vector<target> targets_at(const json& object) {
  std::vector<target> found;
  const json* targets = field(object, "targets", &json::is_array, "an array");
  if (!targets) return found;
  for (const json& one : *targets) {
    found.push_back({number_at(one, "at_least"), number_at(one, "at_most"), text_at(one, "of"),
                     flag_at(one, "in_every_round").value_or(false)});
    if (!found.back().at_least && !found.back().at_most) refuse_field("targets", "objects with at_least or at_most");
  }
  return found;
}

std::string error_at(const json& object) {
  if (flag_at(object, "skipped").value_or(false)) return "skipped: " + text_at(object, "skip_message");
  const std::string message = text_at(object, "error_message");
  return message.empty() && flag_at(object, "error_occurred").value_or(false) ? "an error occurred" : message;
}

row own_row(const json& object) {
  row made;
  made.group = name_at(object, "group");
  made.measure = name_at(object, "measure");
  made.system = name_at(object, "system");
  made.value = required_number_at(object, "value");
  made.unit = text_at(object, "unit");
  const std::string better = text_at(object, "better");
  if (better != "higher" && better != "lower") refuse_field("better", R"("higher" or "lower")");
  made.better = better == "higher" ? higher : lower;
  made.is_floor = flag_at(object, "is_floor").value_or(false);
  made.targets = targets_at(object);
  made.version = text_at(object, "version");
  made.settings = settings_at(object);
  made.percentiles = percentiles_at(object);
  made.percentile_unit = text_at(object, "percentile_unit");
  made.failed = static_cast<std::uint64_t>(number_at(object, "failed", 0).value_or(0));
  made.offered_rate = number_at(object, "offered_rate", 0);
  made.guarantees = text_at(object, "guarantees");
  made.generator_cpu = number_at(object, "generator_cpu", 0);
  made.generator_limited = flag_at(object, "generator_limited");
  made.note = text_at(object, "note");
  made.error = error_at(object);
  return made;
}

/// Of Google's aggregates, only a median counts, and only if the file lacks the repetitions themselves.
void add_google_row(run& to, const json& object, std::set<std::string>& seen) {
  row made;
  made.measure = name_at(object, object.contains("run_name") ? "run_name" : "name");
  const std::string aggregate = text_at(object, "aggregate_name");
  if (!aggregate.empty() && (aggregate != "median" || seen.contains(made.measure))) return;
  seen.insert(made.measure);
  made.group = "Google Benchmark";
  made.system = to.context.benchmark.empty() ? "benchmark" : to.context.benchmark;
  made.value = required_number_at(object, "real_time");
  made.unit = name_at(object, "time_unit");
  made.better = lower;
  made.note = text_at(object, "label");
  made.error = error_at(object);
  to.rows.push_back(std::move(made));
}

run_context context_of(const json& object) {
  run_context made;
  made.benchmark = text_at(object, "benchmark");
  made.command = text_at(object, "command");
  made.date = text_at(object, "date");
  made.commit = text_at(object, "commit");
  made.machine = text_at(object, object.contains("machine") ? "machine" : "host_name");
  made.compiler = text_at(object, "compiler");
  made.optimization = text_at(object, "optimization");
  made.settings = settings_at(object);
  made.error = error_at(object);
  if (const json* span = field(object, "measured", &json::is_object, "an object"))
    made.measured = {required_number_at(*span, "from"), required_number_at(*span, "until")};
  const std::string program = text_at(object, "executable");
  if (made.benchmark.empty()) made.benchmark = program.substr(program.rfind('/') + 1);
  return made;
}

/// Replaces NaN and Infinity with null. They are not JSON, but Google Benchmark writes them for counters.
std::string without_non_finite_numbers(std::string_view text) {
  constexpr std::array<std::string_view, 4> words{"NaN", "-NaN", "Infinity", "-Infinity"};
  std::string result;
  bool is_in_string = false;
  while (!text.empty()) {
    std::size_t length = is_in_string && text.front() == '\\' && text.size() > 1 ? 2 : 1;
    std::string_view replacement = text.substr(0, length);
    if (text.front() == '"') is_in_string = !is_in_string;
    for (const std::string_view word : words) {
      if (is_in_string || !text.starts_with(word)) continue;
      length = word.size();
      replacement = "null";
    }
    result += replacement;
    text.remove_prefix(length);
  }
  return result;
}

}  // namespace

result_file read_results(std::string_view name, std::string_view text) {
  result_file file{printable(name), {}};
  const std::string expected = "; expected the output of `artillery bench -o json`, or Google Benchmark's JSON";
  if (text.empty()) throw std::runtime_error{file.name + ": the file is empty; repeat its run, or leave it out"};
  std::string place = file.name;
  try {
    const json all = json::parse(without_non_finite_numbers(text));  // skips a byte order mark
    const json* rows = field(all, "benchmarks", &json::is_array, "an array");
    if (!rows) throw std::runtime_error{"there is no array 'benchmarks'" + expected};
    if (const json* context = field(all, "context", &json::is_object, "an object"))
      file.content.context = context_of(*context);
    std::set<std::string> seen;
    std::size_t number = 0;
    for (const json& object : *rows) {
      place = file.name + ", row " + std::to_string(++number);
      if (!object.is_object()) throw std::runtime_error{"a row must be an object"};
      if (object.contains("measure") || !object.contains("name")) {
        file.content.rows.push_back(own_row(object));
      } else {
        add_google_row(file.content, object, seen);
      }
    }
  } catch (const json::exception& wrong) {
    const std::string_view why = wrong.what();
    throw std::runtime_error{place + ": invalid JSON (" + printable(why.substr(why.find(' ') + 1), 160) + ')' +
                             expected};
  } catch (const std::runtime_error& wrong) {
    throw std::runtime_error{place + ": " + wrong.what()};
  }
  if (file.content.rows.empty() && file.content.context.error.empty())
    throw std::runtime_error{file.name + ": there are no rows, so the benchmark has measured nothing"};
  return file;
}

}  // namespace results
