#pragma once

#include <cstdio>
#include <exception>
#include <functional>

#include "results/run.hpp"

namespace bench {

/// Calls `measure`, which adds rows to `run`, prints the result file, and returns the program's exit code. If `measure`
/// throws, the file has the rows so far and is marked as incomplete.
[[nodiscard]] inline int measure_and_print(results::run& run, const std::function<void()>& measure) {
  int code = 0;
  const auto attempt = [&](const std::function<void()>& step) {
    try {
      step();
    } catch (const std::exception& failure) {
      std::fprintf(stderr, "bench_%s: %s\n", run.context.benchmark.c_str(), failure.what());
      run.context.error = failure.what();
      code = 1;
    }
  };
  attempt(measure);
  attempt([&] { run.print(); });
  return code;
}

}  // namespace bench
