#pragma once

#include <benchmark/benchmark.h>

#include <iostream>
#include <map>
#include <stdexcept>
#include <string>
#include <vector>

#include "measure_and_print.hpp"
#include "results/run.hpp"

namespace bench {

/// A function that Google Benchmark times. It throws if it fails.
struct timed_case {
  void (*function)(benchmark::State&);
  results::row row;  ///< receives the CPU time of one iteration
  benchmark::TimeUnit unit = benchmark::kNanosecond;
};

/// Adds a row to a run for each repetition of a case.
class row_reporter final : public benchmark::BenchmarkReporter {
public:
  row_reporter(results::run& run, const std::vector<timed_case>& cases) : run_{run} {
    SetOutputStream(&std::cerr);  // standard output is for the result file
    for (const timed_case& each : cases) {
      const std::string name = each.row.measure + '/' + each.row.system;
      benchmark::RegisterBenchmark(name.c_str(), each.function)->Unit(each.unit);
      rows_.emplace(name, each.row);
    }
  }

  bool ReportContext(const Context&) override { return true; }

  void ReportRuns(const std::vector<Run>& repetitions) override {
    for (const Run& each : repetitions) {
      if (each.run_type != Run::RT_Iteration) continue;
      results::row row = rows_.at(each.run_name.function_name);
      row.value = each.GetAdjustedCPUTime();
      row.unit = benchmark::GetTimeUnitString(each.time_unit);
      row.better = results::lower;
      run_.add(row);
    }
  }

private:
  results::run& run_;
  std::map<std::string, results::row> rows_;
};

/// Runs the cases with Google Benchmark's command line, prints the result file, and returns the program's exit code.
[[nodiscard]] inline int run_timed_cases(int argc, char** argv, results::run run,
                                         const std::vector<timed_case>& cases) {
  benchmark::Initialize(&argc, argv);
  if (benchmark::ReportUnrecognizedArguments(argc, argv)) return 2;
  row_reporter reporter{run, cases};
  return measure_and_print(run, [&] {
    benchmark::RunSpecifiedBenchmarks(&reporter);
    if (run.rows.empty()) throw std::runtime_error{"no case reported a time; check the --benchmark_* arguments"};
  });
}

}  // namespace bench
