#include "bench/cli/result_rows.hpp"

#include "bench/cli/caveats.hpp"
#include "bench/cli/run_settings.hpp"
#include "output/version_line.hpp"

namespace tool::bench {

namespace {

#ifdef __clang__
constexpr const char* own_compiler = __VERSION__;
#else
constexpr const char* own_compiler = "g++ " __VERSION__;
#endif
#ifdef __OPTIMIZE__
constexpr const char* own_optimization = "optimized";
#else
constexpr const char* own_optimization = "-O0";
#endif

results::row row_of(const bench_options& wanted, const system_description& system, const figures& found) {
  results::row row{.group = wanted.title.empty() ? load_title(wanted) : wanted.title,
                   .measure = "Operations per second",
                   .system = wanted.label.empty() ? system.name : wanted.label,
                   .value = found.throughput(),
                   .unit = "ops/s",
                   .version = system.version,
                   .settings = comparable_settings(wanted),
                   .percentile_unit = "us",
                   .failed = total_of(found.failed),
                   .guarantees = system.guarantees,
                   .generator_cpu = found.processor_share,
                   .generator_limited = found.is_generator_limit(),
                   .error = found.ended_early};
  if (found.rate != 0) row.offered_rate = static_cast<double>(found.rate);
  if (const latencies all = found.all(); all.count() != 0) {
    for (const unsigned each : {500U, 900U, 950U, 990U, 999U, 1000U})
      row.percentiles[each / 10.0] = microseconds_in(all.quantile(each));
  }
  for (const std::string& each : caveats_of(found)) row.note += (row.note.empty() ? "" : " ") + each;
  return row;
}

}  // namespace

results::run result_rows(const bench_options& wanted, const run_outcome& outcome) {
  results::run run = results::start_run("artillery bench");
  run.context.command = repeating_command(wanted);
  run.context.commit = build_commit();
  run.context.compiler = own_compiler;
  run.context.optimization = own_optimization;
  run.context.measured = outcome.measured;
  run.context.error = outcome.ended_early;
  // Another file system is not recorded: it is unknown for peers, so a report would warn of a difference.
  if (const std::string& name = outcome.system.memory_file_system; !name.empty())
    run.context.settings["file_system"] = name;
  for (const figures& each : outcome.measurements)
    run.add(row_of(wanted, weakest_system({&each, 1}, outcome.system), each));
  return run;
}

}  // namespace tool::bench
