#include "bench/cli/summary.hpp"

#include <sys/utsname.h>

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <nlohmann/json.hpp>
#include <thread>

#include "artillery/version.hpp"
#include "bench/cli/caveats.hpp"
#include "bench/cli/result_rows.hpp"
#include "bench/cli/run_settings.hpp"
#include "notation.hpp"
#include "output/event_text.hpp"
#include "output/table.hpp"

namespace tool::bench {
namespace {

using nlohmann::json;
using output::field_text;

struct latency_column {
  const char* field;
  const char* heading;
  std::uint64_t thousandths;
};
constexpr std::array<latency_column, 5> latency_columns{{{"p50_us", "MEDIAN", 500},
                                                         {"p95_us", "95 %", 950},
                                                         {"p99_us", "99 %", 990},
                                                         {"p999_us", "99.9 %", 999},
                                                         {"max_us", "LONGEST", 1000}}};

std::string with_decimals(double value, int decimals) {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.*f", decimals, value);
  return text.data();
}

json machine_report() {
  utsname system{};
  ::uname(&system);
  return {{"kernel", std::string{system.release}},
          {"architecture", std::string{system.machine}},
          {"processors", std::thread::hardware_concurrency()}};
}

json with_percentiles(json row, const latencies& of) {
  for (const latency_column& each : latency_columns) row[each.field] = microseconds_in(of.quantile(each.thousandths));
  return row;
}

/// The percentiles of the last part include the operations that were never sent.
json part_report(const part& one, const figures& found) {
  const bool is_last = &one == &found.parts.back();
  json rows = json::array();
  const auto add = [&](std::string_view name, latencies of, const latencies& unsent) {
    const std::uint64_t count = of.count();
    if (is_last) of.add(unsent);
    if (of.count() == 0) return;
    const double per_second = static_cast<double>(count) / seconds_in(one.until - one.from);
    rows.push_back(with_percentiles({{"operation", name}, {"count", count}, {"per_second", per_second}}, of));
  };
  for (std::size_t i = 0; i < operation_names.size(); ++i)
    add(operation_names[i], one.by_operation[i], found.unsent_of(i));
  add("all", one.all(), found.unsent);
  json report{{"from_s", seconds_in(one.from)},  {"until_s", seconds_in(one.until)}, {"epoch", one.system.epoch},
              {"replicas", one.system.replicas}, {"durable", one.system.is_durable}, {"operations", std::move(rows)}};
  report["replicas_known"] = one.system.has_known_replicas;
  if (one.system.synced_replicas) report["synced_replicas"] = *one.system.synced_replicas;
  if (one.system.chains != 0) report["chains"] = one.system.chains;
  if (found.rate != 0) report["rate"] = found.rate;
  return report;
}

json measurement_report(const figures& found) {
  json report{
      {"count", found.succeeded()},
      {"per_second", found.throughput()},
      {"failed", total_of(found.failed)},
      {"unsent", found.unsent.count()},
      {"generator_limited", found.is_generator_limit() ? json(found.is_generator_limit() == true) : json(nullptr)},
      {"notes", caveats_of(found)}};
  if (found.rate != 0) {
    report["rate"] = found.rate;
    report["lateness"] = with_percentiles(json::object(), found.lateness);
  }
  return with_percentiles(std::move(report), found.all());
}

std::string latency_cell(const json& microseconds) {
  return with_decimals(microseconds.get<double>() / 1000, 3) + " ms";
}

std::vector<std::string> figure_headings(const char* first) {
  std::vector<std::string> headings{first, "COUNT", "PER SECOND"};
  for (const latency_column& each : latency_columns) headings.emplace_back(each.heading);
  return headings;
}

std::vector<std::string> figure_cells(const json& row, const char* first) {
  std::vector<std::string> cells{field_text(row, first), field_text(row, "count"),
                                 with_decimals(row.at("per_second"), 0)};
  for (const latency_column& each : latency_columns) cells.push_back(latency_cell(row.at(each.field)));
  return cells;
}

/// Such as "a chain of 3 on disk". It omits what is unknown.
std::string chain_heading(const json& one) {
  const std::string chains = one.value("chains", 1) == 1 ? "a chain" : field_text(one, "chains") + " shards";
  if (!one.at("replicas_known").get<bool>()) return chains + " with an unknown number of replicas";
  const std::string sized = chains + " of " + field_text(one, "replicas");
  if (one.at("durable").get<bool>()) return sized + " on disk";
  if (!one.contains("synced_replicas")) return sized;
  if (one.at("synced_replicas") == 0) return sized + " in memory";
  return sized + " with " + field_text(one, "synced_replicas") + " on disk";
}

std::string part_text(const json& one) {
  std::string text =
      "From " + with_decimals(one.at("from_s"), 2) + " s to " + with_decimals(one.at("until_s"), 2) + " s";
  if (one.contains("rate")) text += " at a rate of " + field_text(one, "rate");
  if (one.contains("chains") || one.at("epoch") != 0)
    text += ": " + chain_heading(one) + (one.contains("chains") ? "" : ", epoch " + field_text(one, "epoch"));
  output::table rows{figure_headings("OPERATION")};
  for (const json& row : one.at("operations")) rows.add(figure_cells(row, "operation"));
  return text + '\n' + rows.text() + '\n';
}

std::string rates_text(const json& measurements) {
  std::vector<std::string> headings = figure_headings("RATE");
  headings.insert(headings.end(), {"UNSENT", "GENERATOR LAG"});
  output::table rows{std::move(headings)};
  for (const json& row : measurements) {
    std::vector<std::string> cells = figure_cells(row, "rate");
    cells.insert(cells.end(), {field_text(row, "unsent"), latency_cell(row.at("lateness").at("p99_us"))});
    rows.add(std::move(cells));
  }
  return "Latency from the intended start, including unsent operations\n" + rows.text() + '\n';
}

std::string caveats_text(const json& summary) {
  std::string text;
  bool may_be_limit = false;
  for (const json& one : summary.at("measurements")) {
    const std::string subject = one.contains("rate") ? "Rate " + field_text(one, "rate") + ": " : "";
    for (const json& note : one.at("notes")) text += subject + note.get<std::string>() + '\n';
    may_be_limit = may_be_limit || one.at("generator_limited") != json(false);
  }
  if (!summary.at("ended_early").is_null())
    text +=
        "The run ended early. Counts and rates cover the time until the last answer, without operations that failed.\n";
  else if (!may_be_limit)
    text += "The load generator used " + field_text(summary, "load_processor_percent") +
            " % of a CPU, so its own speed was not the limit.\n";
  return text;
}

}  // namespace

json summary_of(const bench_options& wanted, const run_outcome& outcome) {
  json parts = json::array();
  json measurements = json::array();
  std::uint64_t absent = 0;
  double processor_share = 0;
  for (const figures& found : outcome.measurements) {
    for (const part& one : found.parts) parts.push_back(part_report(one, found));
    measurements.push_back(measurement_report(found));
    absent += total_of(found.absent);
    processor_share = std::max(processor_share, found.processor_share);
  }
  const system_description system = weakest_system(outcome.measurements, outcome.system);
  json summary{{"options", options_report(wanted)},
               {"command", repeating_command(wanted)},
               {"encrypted", !wanted.key_file.empty()},
               {"version", artillery::version_text},
               {"machine", machine_report()},
               {"time", time_text()},
               {"system", {{"name", system.name}, {"version", system.version}, {"guarantees", system.guarantees}}},
               {"description", load_title(wanted)},
               {"notes", wanted.notes},
               {"prefix", outcome.prefix},
               {"loading_s", seconds_in(outcome.loading.length())},
               {"ended_early", outcome.ended_early.empty() ? json(nullptr) : json(outcome.ended_early)},
               {"absent", absent},
               {"load_processor_percent", std::llround(100 * processor_share)},
               {"parts", std::move(parts)},
               {"measurements", std::move(measurements)}};
  summary.update(json::parse(result_rows(wanted, outcome).json()));
  return summary;
}

std::string summary_text(const json& summary) {
  std::string text;
  for (const json& one : summary.at("parts")) text += part_text(one);
  if (summary.at("options").contains("rate")) text += rates_text(summary.at("measurements"));
  const json& system = summary.at("system");
  return text + "System: " + field_text(system, "name") + ' ' + field_text(system, "version") + ". " +
         field_text(system, "guarantees") + "\nLoad: " + field_text(summary, "description") + ". Loading took " +
         with_decimals(summary.at("loading_s"), 2) + " s.\n" + caveats_text(summary) +
         "To repeat it: " + field_text(summary, "command") + '\n';
}

}  // namespace tool::bench
