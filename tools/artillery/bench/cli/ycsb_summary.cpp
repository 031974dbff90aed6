#include "bench/cli/ycsb_summary.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>

namespace tool::bench {

namespace {

/// In the order of `operation`.
constexpr std::array ycsb_sections{"READ", "UPDATE", "INSERT", "READ-MODIFY-WRITE", "SCAN"};

template <class Number>
std::string ycsb_line(const std::string& section, const char* measure, Number value) {
  return '[' + section + "], " + measure + ", " + std::to_string(value) + '\n';
}

std::string ycsb_latencies(const char* section, std::uint64_t operations, const latencies& of) {
  const auto line = [section](const char* measure, artillery::duration time) {
    return ycsb_line(section, measure, std::llround(microseconds_in(time)));
  };
  return ycsb_line(section, "Operations", operations) +
         ycsb_line(section, "AverageLatency(us)", microseconds_in(of.mean())) + line("MinLatency(us)", of.shortest()) +
         line("MaxLatency(us)", of.quantile(1000)) + line("50thPercentileLatency(us)", of.quantile(500)) +
         line("95thPercentileLatency(us)", of.quantile(950)) + line("99thPercentileLatency(us)", of.quantile(990));
}

std::string ycsb_operation(const figures& found, std::size_t kind) {
  latencies taken;
  for (const part& one : found.parts) taken.add(one.by_operation.at(kind));
  const std::uint64_t failed = found.failed.at(kind);
  const std::uint64_t completed = taken.count();
  taken.add(found.unsent_of(kind));
  if (taken.count() + failed == 0) return {};
  // Where a miss is a failure, it counts only as that.
  const std::uint64_t absent = std::min(found.absent.at(kind) - std::min(found.absent.at(kind), failed), completed);
  const char* const section = ycsb_sections.at(kind);
  std::string text = ycsb_latencies(section, completed, taken) + ycsb_line(section, "Return=OK", completed - absent);
  if (absent != 0) text += ycsb_line(section, "Return=NOT_FOUND", absent);
  if (failed != 0) text += ycsb_line(section, "Return=ERROR", failed);
  return text;
}

}  // namespace

std::string ycsb_summary(const run_outcome& outcome) {
  std::string text;
  for (const figures& found : outcome.measurements) {
    text += ycsb_line("OVERALL", "RunTime(ms)", std::chrono::ceil<std::chrono::milliseconds>(found.length()).count());
    text += ycsb_line("OVERALL", "Throughput(ops/sec)", found.throughput());
    if (found.rate != 0) text += ycsb_line("OVERALL", "Target(ops/sec)", found.rate);
    for (std::size_t kind = 0; kind < ycsb_sections.size(); ++kind) text += ycsb_operation(found, kind);
    if (found.unsent.count() != 0) text += ycsb_latencies("UNSENT", found.unsent.count(), found.unsent);
  }
  return text;
}

}  // namespace tool::bench
