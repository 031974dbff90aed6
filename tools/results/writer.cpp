// Writes a run in the JSON format of Google Benchmark, with further fields.
#include <array>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <nlohmann/json.hpp>

#include "results/quantity.hpp"
#include "results/run.hpp"

namespace results {
namespace {

using written_json = nlohmann::ordered_json;

std::string six_digits(double value) {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%g", value);
  return text.data();
}

/// Drops the digits of a fraction that are only noise. Whole numbers stay exact.
double without_noise(double value) {
  return std::abs(value) >= 1e5 ? std::round(value) : std::strtod(six_digits(value).c_str(), nullptr);
}

template <class Value>
void put_unless_default(written_json& object, const char* key, const Value& value) {
  if (value != Value{}) object[key] = value;
}

written_json json_of(const target& wanted) {
  written_json made = written_json::object();
  if (wanted.at_least) made["at_least"] = *wanted.at_least;
  if (wanted.at_most) made["at_most"] = *wanted.at_most;
  put_unless_default(made, "of", wanted.of);
  put_unless_default(made, "in_every_round", wanted.in_every_round);
  return made;
}

/// Google's tools compare times, so a rate becomes the time of one operation.
written_json google_fields(const row& figure, double value) {
  const bool is_time = figure.unit != "µs" && nanoseconds_in(figure.unit);  // Google spells it "us"
  const double time = without_noise(figure.unit.ends_with("/s") && value > 0 ? 1e9 / value : value);
  written_json made;
  made["name"] = figure.group + '/' + figure.measure + '/' + figure.system +
                 (figure.offered_rate ? '/' + six_digits(*figure.offered_rate) : "");
  made["run_type"] = "iteration";
  made["iterations"] = 1;
  made["real_time"] = time;
  made["cpu_time"] = time;
  made["time_unit"] = is_time ? figure.unit : "ns";
  return made;
}

written_json json_of(const row& figure) {
  const double value = without_noise(figure.value);
  written_json made = google_fields(figure, value);
  made["group"] = figure.group;
  made["measure"] = figure.measure;
  made["system"] = figure.system;
  made["value"] = value;
  made["unit"] = figure.unit;
  made["better"] = figure.better == higher ? "higher" : "lower";
  put_unless_default(made, "is_floor", figure.is_floor);
  for (const target& wanted : figure.targets) made["targets"].push_back(json_of(wanted));
  put_unless_default(made, "version", figure.version);
  put_unless_default(made, "settings", figure.settings);
  for (const auto& [percent, sample] : figure.percentiles)
    made["percentiles"][six_digits(percent)] = without_noise(sample);
  put_unless_default(made, "percentile_unit", figure.percentile_unit);
  put_unless_default(made, "failed", figure.failed);
  if (figure.offered_rate) made["offered_rate"] = *figure.offered_rate;
  put_unless_default(made, "guarantees", figure.guarantees);
  if (figure.generator_cpu) made["generator_cpu"] = without_noise(*figure.generator_cpu);
  if (figure.generator_limited) made["generator_limited"] = *figure.generator_limited;
  put_unless_default(made, "note", figure.note);
  if (!figure.error.empty()) {
    made["error_occurred"] = true;
    made["error_message"] = figure.error;
  }
  return made;
}

written_json json_of(const run_context& context) {
  written_json made = written_json::object();
  put_unless_default(made, "benchmark", context.benchmark);
  put_unless_default(made, "command", context.command);
  put_unless_default(made, "date", context.date);
  put_unless_default(made, "commit", context.commit);
  put_unless_default(made, "machine", context.machine);
  put_unless_default(made, "compiler", context.compiler);
  put_unless_default(made, "optimization", context.optimization);
  put_unless_default(made, "settings", context.settings);
  put_unless_default(made, "error_message", context.error);
  if (context.measured) made["measured"] = {{"from", context.measured->from}, {"until", context.measured->until}};
  return made;
}

std::string one_line(const written_json& object) {
  return object.dump(-1, ' ', false, written_json::error_handler_t::replace);
}

}  // namespace

std::string run::json() const {
  std::string text = "{\"context\":" + one_line(json_of(context)) + ",\n\"benchmarks\":[";
  for (const row& figure : rows) text += (&figure == rows.data() ? "\n" : ",\n") + one_line(json_of(figure));
  return text + "\n]}\n";
}

}  // namespace results
